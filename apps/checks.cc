#include "apps/checks.h"

#include "apps/model/json_edit.h"
#include "base/base64.h"
#include "base/fault.h"
#include "docker/pseudo_image.h"
#include "docker/registry_auth.h"
#include "labels/text.h"
#include "services/node/service_ingress.h"
#include "services/plan/unplaced.h"
#include "services/spec/predefined_networks.h"
#include "services/spec/spec_json.h"
#include "services/spec/volume_options.h"

namespace apps {
namespace {

constexpr const char* imagePath = "TaskTemplate.ContainerSpec.Image";
constexpr const char* platformsPath = "TaskTemplate.Placement.Platforms";
constexpr const char* taskLabelsPath = "TaskTemplate.ContainerSpec.Labels";
// Tasks are replaced only if their spec changes, which an image without a digest does not cause.
constexpr const char* imageIdLabel = "io.drover.service.image-id";
constexpr base::milliseconds distributionTimeout(15'000);
constexpr size_t maxDistributionBytes = size_t{256} * 1024;

// As the Docker CLI does, it leaves out the architecture "arm", whose variants nodes report
// under other names.
void pinImage(JsonEdit& spec, const std::string& distribution) {
  const JsonEdit found(distribution);
  const std::string image = plainText(spec[imagePath]);
  if (image.find('@') == image.npos)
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

std::string markedImageOf(const JsonEdit& spec) {
  return std::string(base::text(spec[taskLabelsPath], imageIdLabel));
}

// Swarm mode's errors start with the gRPC status.
std::string withoutRpcPrefix(const std::string& message) {
  constexpr std::string_view marker = " desc = ";
  return message.starts_with("rpc error") ? message.substr(message.find(marker) + marker.size())
                                          : message;
}

}  // namespace

void guardService(const services::Service& service, std::string_view action) {
  const docker::Protection protection = service.asked.protection;
  if (protection >= (action == "remove" ? docker::Protection::locked : docker::Protection::system))
    throw base::ApiError(409,
                         docker::whyProtected(action, "service", service.asked.name, protection));
}

bool Checks::isInCluster(const std::string& image) const {
  const catalog::Locator& locator = site_.context.locator;
  // A reference with a tag and a digest is recorded without its tag.
  const size_t digest = image.find('@');
  return locator.isTag(image.substr(0, digest)) || !locator.recordedImages(image).empty();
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
  if (image.find('@') != image.npos) return;
  const catalog::Locator& locator = site_.context.locator;
  const std::string current = mode == ResolveImages::changed ? "" : locator.meaning(image);
  std::string marked = markedImageOf(running);
  if (!current.empty() &&
      (marked.empty() ? runsOtherImage(name, current) : !locator.isSameImage(marked, current)))
    marked = current;
  if (!marked.empty()) spec.setMember(taskLabelsPath, imageIdLabel, textValue(marked));
}

base::Task<> Checks::resolveImages(const Stack& stack, ResolveImages mode, StackSpecs& wanted,
                                   Plan& plan) {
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
    const bool runs = !runningWith(name, image)[imagePath].IsNull();
    if (mode == ResolveImages::never || (mode == ResolveImages::changed && runs) ||
        lookups.contains(image))
      continue;
    base::HttpCall call = base::httpGet("/distribution/" + image + "/json", distributionTimeout,
                                        maxDistributionBytes);
    if (const std::string auth = stack.authFor(image); !auth.empty())
      call.headers = "X-Registry-Auth: " + auth + "\r\n";
    call.headers = docker::withStoredAuth(site_.context.restrictions.registryAuth, image,
                                          std::move(call.headers));
    base::HttpClient& engine = site_.context.nodeClient.clientFor(catalog::NodeClient::here());
    asking.spawn(catalog::receive(lookups[image], engine.call(std::move(call))));
  }
  while (!asking.empty()) co_await asking.taskEnded().wait();
  for (auto& [name, text] : wanted.services) {
    JsonEdit spec(text);
    const std::string image = plainText(spec[imagePath]);
    const JsonEdit running = runningWith(name, image);
    auto lookup = lookups.find(image);
    if (lookup != lookups.end() && lookup->second.done) {
      pinImage(spec, lookup->second.body);
    } else if (!running[imagePath].IsNull()) {
      spec.set(imagePath, running[imagePath]);
      if (spec[platformsPath].IsNull() && running[platformsPath].IsArray())
        spec.set(platformsPath, running[platformsPath]);
    }
    const bool isUnresolved = lookup != lookups.end() && !lookup->second.done;
    if (isUnresolved && running[imagePath].IsNull() && !live.services.empty() &&
        !isInCluster(image))
      throw base::ApiError(
          400, "service " + name + ": no node has image " + image +
                   ", and it could not be looked up in its registry: " + lookup->second.why() +
                   "; correct the image's name, or let the nodes try to pull it "
                   "with --resolve-image never");
    if (!running[imagePath].IsNull()) markRebuiltImage(name, running, spec, mode);
    if (isUnresolved)
      plan.warnings.push_back(
          "image " + image +
          " could not be looked up in its registry, so no new digest is pinned: " +
          lookup->second.why());
    text = spec.text();
  }
}

void Checks::checkData(const StackSpecs& wanted, const StackSpecs& live) const {
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : wanted.data(names.kind)) {
      const std::string subject = names.word + (" " + name);
      if (stacks_.data(names.kind, name) && !live.data(names.kind).contains(name))
        throw base::ApiError(409, subject + " exists outside this stack; declare it as external");
      const std::string fault = services::dataFault(
          names.kind, JsonEdit(data.spec).setText("Data", base::toBase64(data.content)).text());
      if (!fault.empty()) throw base::ApiError(400, std::string(subject).append(": ") + fault);
    }
  }
}

void Checks::checkReferences(const std::string& text, const StackSpecs& wanted) const {
  const JsonEdit spec(text);
  for (const Json& each : base::elements(spec["TaskTemplate.Networks"])) {
    const std::string name(base::text(each, "Target"));
    if (!wanted.networks.contains(name) && !site_.overlay.networks.find(name) &&
        !services::nodeLocalNetwork(name))
      throw base::ApiError(400, std::string("the external network ").append(name) +
                                    " does not exist; create it with \"docker network create\"");
  }
  for (const DataNames& names : dataKinds) {
    for (const Json& each : base::elements(spec[names.list])) {
      const std::string name(base::text(each, names.name));
      if (!wanted.data(names.kind).contains(name) && !stacks_.data(names.kind, name))
        throw base::ApiError(400, std::string("the external ") + names.word + " " + name +
                                      " does not exist; create it with \"docker " + names.word +
                                      " create\"");
    }
  }
}

void Checks::checkPorts(const StackSpecs& wanted, const StackSpecs& live) const {
  std::map<std::string, std::string> owners;
  auto take = [&](const std::vector<services::ServicePort>& ports, const std::string& service) {
    for (const services::ServicePort& each : ports) {
      if (each.onHost || each.published == 0) continue;
      const auto [owner, isNew] =
          owners.emplace(std::to_string(each.published) + "/" + each.protocol, service);
      if (!isNew && owner->second != service && wanted.services.contains(service))
        throw base::ApiError(409, "service " + service + ": port " + owner->first +
                                      " is already published by service " + owner->second);
    }
  };
  for (const auto& [id, each] : site_.services.directory.services()) {
    if (!live.services.contains(each.asked.name)) take(each.ports, each.asked.name);
  }
  for (const auto& [name, spec] : wanted.services)
    take(services::readSpec(services::ServiceSpec(spec)).ports, name);
}

// The tasks that run would count against their successors, so those are only matched to nodes.
std::string Checks::whyUnplaced(const services::Service& service, bool isNew) {
  if (!isGlobal(service.asked.mode) && service.asked.replicas == 0) return {};
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  labels::Policy policy = site_.services.tasks.policyOf(service, task);
  policy.networks.clear();
  policy.volumes.clear();
  policy.affinities.clear();  // they may refer to services that come with it
  if (!isNew) {
    policy.reserve = {};
    policy.ports.clear();
    policy.maxPerNode = 0;
  }
  const scheduler::Placement placement = scheduler_.place(policy, "");
  return placement.candidates.empty() ? services::whyNowhere(placement) : "";
}

// A rollback cannot return to an image whose tag has moved, because only its name is known.
void Checks::warnOfReplacedImage(const std::string& name, const std::string& running,
                                 const std::string& wanted, Plan& plan) const {
  const JsonEdit before(running), after(wanted);
  const std::string image = plainText(after[imagePath]), marked = markedImageOf(after);
  if (markedImageOf(before).empty() || image != plainText(before[imagePath]) ||
      marked == markedImageOf(before) ||
      site_.context.locator.isSameImage(marked, site_.context.locator.meaning(image)))
    return;
  plan.warnings.push_back("service " + name + ": image " + image +
                          " has been rebuilt since that revision, and the tasks get the new one; "
                          "to be able to roll back, give each build its own tag");
}

base::Task<> Checks::check(const StackSpecs& wanted, const StackSpecs& live, bool liftsProtection,
                           Plan& plan) {
  if (!wanted.networks.empty() && !site_.overlay.isOn)
    throw base::ApiError(400, "a stack's networks require the setting overlay_networks");
  checkData(wanted, live);
  std::vector<services::ServiceSpec> changed;
  for (Change& change : plan.changes) {
    if (change.kind != "service") continue;
    const services::Service* running = stacks_.service(change.name);
    if (running && change.action == Change::Action::create)
      throw base::ApiError(409, "service " + change.name + " exists outside this stack");
    if (running && change.action != Change::Action::none && !liftsProtection)
      guardService(*running, change.action == Change::Action::update ? "update" : "remove");
    if (change.action == Change::Action::remove) continue;
    const std::string& text = wanted.services.at(change.name);
    try {
      checkReferences(text, wanted);
      if (change.action == Change::Action::none) continue;
      const services::Service service = site_.services.edits.check(changed.emplace_back(text));
      change.unplaced = whyUnplaced(service, !running);
      if (running) warnOfReplacedImage(change.name, running->spec, text, plan);
      for (const auto& warnings : {services::warningsOf(service.asked),
                                   services::ingressWarnings(changed.back(), balancer_)}) {
        for (const std::string& each : warnings)
          plan.warnings.push_back("service " + change.name + ": " + each);
      }
    } catch (const base::ApiError& error) {
      throw base::ApiError(400, "service " + change.name + ": " + withoutRpcPrefix(error.what()));
    }
  }
  checkPorts(wanted, live);
  for (const auto& [name, request] : wanted.networks) {
    if (!live.networks.contains(name)) continue;
    const JsonEdit before(live.networks.at(name)), after(request);
    for (const char* flag : {"Internal", "Attachable", "EnableIPv6"}) {
      if (before[flag].IsTrue() != after[flag].IsTrue())
        plan.warnings.push_back("network " + name + " exists, so its option " + flag +
                                " does not change; give the network a new name");
    }
  }
  for (const services::ServiceSpec& each : changed) {
    const std::vector<std::string> warnings = co_await services::volumeOptionWarnings(
        each, site_.context.locator, site_.context.nodeClient);
    plan.warnings.insert(plan.warnings.end(), warnings.begin(), warnings.end());
  }
}

}  // namespace apps
