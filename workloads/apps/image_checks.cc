// Decides which image each service of a stack runs.

#include "workloads/apps/checks.h"

#include "base/fault.h"
#include "base/url.h"
#include "cluster/catalog/repo_digest.h"
#include "docker/built_image.h"
#include "docker/pseudo_image.h"
#include "docker/registry_auth.h"
#include "labels/text.h"
#include "labels/update_labels.h"
#include "workloads/apps/registry_credentials.h"

namespace apps {
namespace {

constexpr const char* imagePath = "TaskTemplate.ContainerSpec.Image";
constexpr const char* platformsPath = "TaskTemplate.Placement.Platforms";
constexpr const char* taskLabelsPath = "TaskTemplate.ContainerSpec.Labels";
// Tasks are replaced only if their spec changes, which an image without a digest does not cause.
constexpr const char* imageIdLabel = "io.drover.service.image-id";

// As the Docker CLI does, it leaves out the architecture "arm", whose variants nodes report
// under other names.
void pinImage(JsonEdit& spec, const std::string& distribution) {
  const JsonEdit found(distribution);
  const std::string image = plainText(spec[imagePath]);
  if (!image.contains('@'))
    spec.setText(imagePath, image + "@" + plainText(found["Descriptor.digest"]));
  if (!spec[platformsPath].IsNull()) return;
  for (const Json& each : base::elements(found["Platforms"])) {
    JsonEdit platform;
    const std::string_view architecture = base::text(each, "architecture");
    if (!architecture.empty() && architecture != "arm")
      platform.setText("Architecture", architecture);
    if (!base::text(each, "os").empty()) platform.set("OS", at(each, "os"));
    spec.append(platformsPath, platform);
  }
}

// Returns the name under which a registry would have the image that the nodes have under this tag,
// or an empty string if that image has no digest. The lookup is still needed, because the
// containerd image store also gives a digest to an image that no registry has.
std::string localName(const catalog::Context& context, const std::string& image) {
  const std::string meant = context.locator.meaning(image);
  if (meant.empty()) return image;
  for (const cluster::Node& node : context.nodes.nodes()) {
    const std::string id = context.objects.tags().imageOn(node.id, image);
    if (id.empty() || !context.locator.isSameImage(id, meant)) continue;
    std::string name = catalog::repoDigestOf(context.records, node.id, id, image);
    if (!name.empty()) return name;
  }
  return {};
}

bool runsOtherDigest(const Site& site, const services::Service* service,
                     const std::string& pinned) {
  return service && site.services.directory.progressOf(*service).running > 0 &&
         pinOfRunningImage(site, *service) != pinned;
}

std::string markedImageOf(const JsonEdit& spec) {
  return std::string(base::text(spec[taskLabelsPath], imageIdLabel));
}

}  // namespace

bool isInCluster(const catalog::Locator& locator, const std::string& image) {
  // A reference with a tag and a digest is recorded without its tag.
  const size_t digest = image.find('@');
  return locator.isTag(image.substr(0, digest)) || !locator.recordedImages(image).empty();
}

std::string pinOfRunningImage(const Site& site, const services::Service& service) {
  const std::string tag = plainText(JsonEdit(service.spec)[imagePath]);
  if (tag.contains('@')) return {};
  for (const auto& [id, task] : site.services.directory.tasksOf(service.id)) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(task.container).entry;
    if (!entry || !isLive(task)) continue;
    const std::string name = catalog::repoDigestOf(site.context.records, entry->second.owner,
                                                   entry->second.imageId, tag);
    if (!name.empty()) return tag + name.substr(name.find('@'));
  }
  return {};
}

base::Task<> fetchOnNodes(Site site, std::set<std::string> nodeIds, std::string image,
                          std::string auth) {
  std::vector<cluster::Node> nodes;
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (node.up && nodeIds.contains(std::string(node.id.text()))) nodes.push_back(node);
  }
  for (const cluster::Node& node : nodes) {
    const catalog::Locator::Holders holders =
        co_await site.context.locator.holders(catalog::Kind::image, base::encodeQueryValue(image));
    if (std::ranges::contains(holders.up, node.id, &cluster::Node::id)) continue;
    const base::Status fetched = co_await site.services.tasks.fetchImage(image, node, auth);
    if (!fetched.ok())
      throw base::ApiError(503, "node " + node.name + " cannot pull it: " + fetched.why());
  }
}

bool Checks::runsOtherImage(const std::string& name, const std::string& imageId) const {
  const services::Service* service = stacks_.service(name);
  if (!service) return false;
  const services::Task* latest = nullptr;
  auto isOther = [&](const services::Task& task) {
    const catalog::ContainerIndex::Entry* entry = site_.context.index.find(task.container).entry;
    return entry && !entry->second.imageId.empty() &&
           !site_.context.locator.isSameImage(entry->second.imageId, imageId);
  };
  for (const auto& [id, task] : site_.services.directory.tasksOf(service->id)) {
    if (task.container.empty()) continue;
    if (isLive(task) && isOther(task)) return true;
    if (!latest || task.created > latest->created) latest = &task;
  }
  // A step or a job that has finished runs again with the new image.
  return latest && isOther(*latest);
}

// The label is set only once the image has changed, so that other specs stay those of
// `docker stack deploy`.
void Checks::markRebuiltImage(const std::string& name, const JsonEdit& running, JsonEdit& spec,
                              ResolveImages mode) const {
  const std::string image = plainText(spec[imagePath]);
  if (image.contains('@')) return;
  const catalog::Locator& locator = site_.context.locator;
  const std::string current = mode == ResolveImages::changed ? "" : locator.meaning(image);
  std::string marked = markedImageOf(running);
  if (!current.empty() &&
      (marked.empty() ? runsOtherImage(name, current) : !locator.isSameImage(marked, current)))
    marked = current;
  if (!marked.empty()) spec.setMember(taskLabelsPath, imageIdLabel, textValue(marked));
}

base::Task<> Checks::resolveImages(const Stack& stack, const DeployRequest& request,
                                   StackSpecs& wanted, Plan& plan) {
  const ResolveImages mode = request.resolve;
  // Tasks pull by digest, so a node's tag can be older than the image that a service runs.
  const bool keepsRunning = mode == ResolveImages::changed || mode == ResolveImages::local;
  std::map<std::string, catalog::NodeReply> lookups;
  base::Scope asking(base::tellFaults(site_.context.log, "image lookups"));
  const StackSpecs live = stacks_.live(stack.name).specs;
  auto runningWith = [&live](const std::string& service, const std::string& image) {
    JsonEdit running(live.services.contains(service) ? live.services.at(service) : "");
    const std::string pinned = plainText(running[imagePath]);
    return pinned == image || pinned.starts_with(image + "@") ? std::move(running) : JsonEdit();
  };
  for (auto& [name, text] : wanted.services) {
    JsonEdit spec(text);
    auto reference = docker::parseImageReference(plainText(spec[imagePath]));
    if (!reference)
      throw base::ApiError(400, "service " + name + ": " +
                                    labels::shown(plainText(spec[imagePath])) +
                                    " is not a valid image reference");
    if (!reference->namesOne()) reference->tag = "latest";
    const std::string image = reference->familiar();
    text = spec.setText(imagePath, image).text();
    plan.images.insert(image);
    if (docker::pseudoImageOf(image) != docker::PseudoImage::none) continue;  // droverd provides it
    if (docker::isBuiltImage(image)) continue;
    const bool runs = !runningWith(name, image)[imagePath].IsNull();
    if (mode == ResolveImages::never || (keepsRunning && runs) || lookups.contains(image)) continue;
    const std::string asked =
        mode == ResolveImages::local ? localName(site_.context, image) : image;
    if (asked.empty()) continue;
    if (mode == ResolveImages::local && asked == image && reference->digest.empty())
      plan.warnings.push_back("no node has image " + image +
                              ", so the stack uses the registry's newest image with that tag");
    base::HttpCall call = distributionCall(asked, stack.authFor(image));
    call.headers = docker::withStoredAuth(site_.context.restrictions.registryAuth, image,
                                          std::move(call.headers));
    base::HttpClient& engine = site_.context.nodeClient.clientFor(catalog::NodeClient::here());
    asking.spawn(catalog::receive(lookups[image], engine.call(std::move(call))));
  }
  while (!asking.empty()) co_await asking.taskEnded().wait();
  // The credentials, by the name with its digest.
  std::map<std::string, std::string> resolved, kept;
  for (auto& [name, text] : wanted.services) {
    JsonEdit spec(text);
    const std::string image = plainText(spec[imagePath]);
    const JsonEdit running = runningWith(name, image);
    auto lookup = lookups.find(image);
    const Labels own = textMembers(spec[taskLabelsPath]);
    // The image may have been looked up for another service.
    const bool isHeld = !running[imagePath].IsNull() &&
                        (keepsRunning || (request.keepsReportedImages &&
                                          labels::notifiesOfImage({own.begin(), own.end()})));
    if (lookup != lookups.end() && lookup->second.done && !isHeld) {
      pinImage(spec, lookup->second.body);
      // The plan shows only that a digest is added.
      if (plainText(running[imagePath]) == image && !image.contains('@') &&
          runsOtherDigest(site_, stacks_.service(name), plainText(spec[imagePath])))
        plan.warnings.push_back(
            ("service " + name).append(" gets the registry's image ").append(image) +
            " in place of the one that it runs, which may be a local build");
      if (!image.contains('@')) resolved.emplace(plainText(spec[imagePath]), stack.authFor(image));
    } else if (!running[imagePath].IsNull()) {
      spec.set(imagePath, running[imagePath]);
      if (!image.contains('@')) kept.emplace(plainText(spec[imagePath]), stack.authFor(image));
      if (spec[platformsPath].IsNull() && running[platformsPath].IsArray())
        spec.set(platformsPath, running[platformsPath]);
    }
    const bool isUnresolved = lookup != lookups.end() && !lookup->second.done;
    if (isUnresolved && running[imagePath].IsNull() && !live.services.empty() &&
        !isInCluster(site_.context.locator, image))
      throw base::ApiError(
          400, ("service " + name).append(": no node has image ").append(image) +
                   ", and it could not be looked up in its registry: " + lookup->second.why() +
                   "; correct the image's name, or let the nodes try to pull it "
                   "with --resolve-image never");
    if (!running[imagePath].IsNull())
      markRebuiltImage(name, running, spec, isHeld ? ResolveImages::changed : mode);
    if (isUnresolved)
      plan.warnings.push_back(
          "image " + image +
          " could not be looked up in its registry, so no new digest is pinned: " +
          lookup->second.why());
    text = spec.text();
  }
  for (const auto& each : resolved) {
    const std::string why =
        co_await site_.images.whyReplacesBuild(each.first, each.second, !request.isRestricted);
    if (!why.empty()) throw base::ApiError(409, why);
  }
  for (const auto& each : kept) {
    std::string why =
        co_await site_.images.whyReplacesBuild(each.first, each.second, !request.isRestricted);
    if (!why.empty()) plan.warnings.push_back(std::move(why));
  }
}

// A rollback cannot return to an image whose tag has moved, because only its name is known.
void Checks::warnOfReplacedImage(const std::string& name, const std::string& running,
                                 const std::string& wanted, Plan& plan) const {
  const JsonEdit before(running), after(wanted);
  const std::string image = plainText(after[imagePath]), marked = markedImageOf(after);
  // Neither a digest nor a mark holds the image, so no field of the plan shows its change.
  if (marked.empty() && !image.contains('@') && image == plainText(before[imagePath])) {
    const std::string current = site_.context.locator.meaning(image);
    if (!current.empty() && runsOtherImage(name, current))
      plan.warnings.push_back(
          "service " + name + ": image " + image +
          " has been pulled or built since its tasks started, and new tasks "
          "get that one; to keep the present one, pin its digest in the Compose file");
    if (markedImageOf(before).empty()) return;
  }
  if (markedImageOf(before).empty() || image != plainText(before[imagePath]) ||
      marked == markedImageOf(before) ||
      site_.context.locator.isSameImage(marked, site_.context.locator.meaning(image)))
    return;
  plan.warnings.push_back("service " + name + ": image " + image +
                          " has been rebuilt since that revision, and the tasks get the new one; "
                          "to be able to roll back, give each build its own tag");
}

}  // namespace apps
