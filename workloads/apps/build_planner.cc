#include "workloads/apps/build_planner.h"

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "base/base64.h"
#include "base/digest.h"
#include "docker/built_image.h"
#include "docker/registry_auth.h"
#include "workloads/apps/model/mapping.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/tools/git_checkout.h"

namespace apps {
namespace {

constexpr size_t maxDockerfileBytes = size_t{1} << 20;

// Returns the ID of the draft's commit if its stack follows that repository, or an empty string.
std::string followedCommit(const Draft& draft) {
  const std::string prefix = draft.stack.git ? draft.stack.git->remote.text() + "@" : "";
  const std::string& commit = draft.revision.commit;
  return !prefix.empty() && commit.starts_with(prefix) ? commit.substr(prefix.size()) : "";
}

bool isActive(const Stacks& stacks, const std::string& name) {
  auto services = stacks.services(name);
  return !services.empty() && std::ranges::none_of(services[name], [](const auto* each) {
    return isStopped(each->spec);
  });
}

}  // namespace

std::string BuildPlanner::pendingCommit(const Stack& stack) const {
  const std::vector<StackBuild> builds = builds_.of(stack.name);
  if (!stack.git || builds.empty() || builds.front().source != stack.git->remote.text()) return {};
  const StackBuild& last = builds.front();
  const bool isBeingCopied =
      last.state == "succeeded" && last.commit != stack.git->commit &&
      std::chrono::seconds(last.endedAt + 1) > std::chrono::nanoseconds(stack.current().appliedAt);
  return last.isRunning() || isBeingCopied ? last.commit : std::string();
}

base::Task<BuiltImageMap> BuildPlanner::adoptClientImages(const DeployRequest& request,
                                                          const Project& project) {
  BuiltImageMap images;
  for (const ServiceBuild& build : project.builds) {
    const auto tag = request.builtImages.find(build.service);
    const std::string prefix =
        docker::builtImageName(request.stack, build.service, docker::temporaryTagPrefix);
    if (tag == request.builtImages.end() || !tag->second.starts_with(prefix) ||
        docker::listedImageName(tag->second) != tag->second)
      throw base::ApiError(400, "BuiltImages needs a tag for service " + build.service +
                                    " that starts with " + prefix);
    BuiltImage image = co_await images_.adopt(tag->second, !request.isRestricted);
    images[build.service] = std::move(image);
  }
  co_return images;
}

base::Task<std::string> BuildPlanner::readSecret(const DeployRequest& request,
                                                 const Project& project, std::string key) {
  const JsonEdit model = modelOf(project.json);
  const Json& secret = base::child(model["secrets"], key.c_str());
  const std::string subject = "build secret " + key;
  if (base::isTrue(secret, "external")) {
    if (project.isPreview)
      throw base::ApiError(400, subject + " is external, which a preview cannot use");
    const std::string given(base::text(secret, "name")), name = given.empty() ? key : given;
    if (request.isRestricted)
      co_await site_.services.access.requireUnprotected(services::DataKind::secret, name);
    const services::DataObject* stored = stacks_.data(services::DataKind::secret, name);
    if (!stored)
      throw base::ApiError(
          400, subject + " does not exist; create it with \"docker secret create " + name + "\"");
    co_return services::dataOf(*stored);
  }
  if (const std::string file(base::text(secret, "file")); !file.empty()) {
    const auto path =
        docker::resolvePath(docker::directoryOf(project.files.composeFiles.front()), file);
    if (!path || !project.files.files.contains(*path))
      throw base::ApiError(400, subject + ": the repository has no file " + file);
    co_return project.files.files.at(*path);
  }
  const std::string variable(base::text(secret, "environment"));
  std::string value = plainText(base::child(model["x-values"], variable.c_str()));
  if (value.empty())
    throw base::ApiError(400, subject + ": the variable " + variable + " is not set");
  co_return value;
}

// An engine finds a base image only in its own store or in a registry.
std::vector<std::string> BuildPlanner::imagesOfCluster(const BakeFile& file) const {
  std::set<std::string> names(file.images.begin(), file.images.end());
  std::erase_if(names,
                [this](const std::string& each) { return !site_.context.locator.isTag(each); });
  return {names.begin(), names.end()};
}

base::Task<std::map<std::string, std::string>> BuildPlanner::readDockerfiles(GitCommit& commit,
                                                                             const BakeFile& file) {
  std::vector<std::string> paths;
  for (const BakeFile::Target& target : file.targets) {
    if (target.dockerfile.empty() || std::ranges::contains(paths, target.dockerfile)) continue;
    const auto entry = commit.entries().find(target.dockerfile);
    if (entry == commit.entries().end() || entry->second.size > maxDockerfileBytes)
      throw base::ApiError(400, "service " + target.service + ": the repository has no file " +
                                    target.dockerfile + " of at most 1 MiB");
    paths.push_back(target.dockerfile);
  }
  docker::Files read;
  if (!paths.empty()) read = co_await commit.read(std::move(paths));
  co_return std::map<std::string, std::string>(read.begin(), read.end());
}

base::Task<BuiltImageMap> BuildPlanner::buildCommit(const DeployRequest& request,
                                                    const Project& project, Draft& draft) {
  const catalog::Restrictions& restrictions = site_.context.restrictions;
  if (request.isRestricted && !allowlist::hasException(restrictions.rules, "build"))
    throw base::ApiError(
        403, allowlist::refusalText(restrictions.rules,
                                    "build images, because a build can reach the host's network",
                                    "build") +
                 request.hintOnRestrictedLink());
  BuildJob job;
  job.stack = request.stack;
  job.remote = draft.stack.git->remote;
  job.commit = followedCommit(draft);
  job.isRestricted = request.isRestricted;
  job.isPreview = project.isPreview;
  if (!draft.commit) {
    GitCommit fetched = co_await git_.fetch(job.remote, job.commit);
    draft.commit = std::make_unique<GitCommit>(std::move(fetched));
  }
  BakeOptions options{request.stack,
                      docker::directoryOf(project.files.composeFiles.front()),
                      std::string(docker::temporaryTagPrefix) + catalog::randomId(),
                      [&draft](const std::string& path) { return draft.commit->resolve(path); },
                      project.isPreview,
                      request.isRestricted};
  options.hasFile = [&draft](const auto& path) { return draft.commit->entries().contains(path); };
  // The first pass finds the Dockerfiles.
  BakeFile file = bakeFileOf(project.builds, options);
  contextFiles(*draft.commit, file.paths);
  options.dockerfiles = co_await readDockerfiles(*draft.commit, file);
  file = bakeFileOf(project.builds, options);
  std::ranges::copy(file.warnings, std::back_inserter(draft.plan.warnings));
  job.baseImages = imagesOfCluster(file);
  draft.content.baseImages.assign(file.images.begin(), file.images.end());
  for (const std::string& key : file.secrets) {
    const std::string secret = co_await readSecret(request, project, key);
    job.secrets.push_back(base::toBase64(secret));
    draft.redaction.addLines(secret);
  }
  draft.commit.reset();
  if (request.isDryRun) co_return BuiltImageMap();

  job.bakeFile = file.json;
  job.paths = file.paths;
  job.usesHostNetwork = file.usesHostNetwork;
  for (const BakeFile::Target& each : file.targets)
    job.targets.push_back({each.service, each.name, each.tag});
  job.registryAuth = restrictions.registryAuth;
  for (const auto& [registry, auth] : draft.stack.registryAuth) {
    if (docker::storedAuthFor(restrictions.registryAuth, registry + "/image", auth).empty())
      job.registryAuth[registry] = auth;
  }
  for (const std::string& each : draft.redaction.secrets())
    job.hidden.push_back(base::toBase64(each));
  co_return co_await builds_.run(std::move(job));
}

base::Task<> BuildPlanner::provide(const DeployRequest& request, const Project& project,
                                   Draft& draft) {
  if (project.builds.empty()) co_return;
  const Content current =
      draft.stack.revisions.empty() ? Content() : stacks_.content(draft.stack.current());
  const BuiltImageMap& earlier = current.images;
  const bool wasActive = isActive(stacks_, request.stack);
  const auto isUnchanged = [&earlier](const ServiceBuild& each) {
    return earlier.contains(each.service) &&
           earlier.at(each.service).definition == base::sha256(each.definition);
  };
  const bool hasFiles = !request.source.files.empty();
  const bool keepsImages = !request.git || (request.keepsBuiltImages &&
                                            draft.stack.current().commit == draft.revision.commit);
  const bool buildsCommit = !followedCommit(draft).empty() &&
                            (!keepsImages || !std::ranges::all_of(project.builds, isUnchanged));
  BuiltImageMap built;
  if (buildsCommit) {
    built = co_await buildCommit(request, project, draft);
  } else if (!request.builtImages.empty() && !request.isDryRun) {
    built = co_await adoptClientImages(request, project);
  }
  // The next commit needs their credentials, even if this deploy builds nothing.
  if (!buildsCommit && !followedCommit(draft).empty())
    draft.content.baseImages = current.baseImages;
  draft.plan.baseImages.insert(draft.content.baseImages.begin(), draft.content.baseImages.end());
  const bool isOnlyPlanned = request.isDryRun && (buildsCommit || hasFiles);
  for (const ServiceBuild& each : project.builds) {
    const bool isNew = built.contains(each.service);
    if (isNew || isOnlyPlanned)
      draft.plan.builds.push_back(
          {each.service,
           docker::imageRepository(docker::builtImageName(request.stack, each.service, "tag")),
           !each.image.empty()});
    if (!isNew && !isOnlyPlanned && !isUnchanged(each))
      throw base::ApiError(
          400, "service " + each.service +
                   " has to be built, which needs the project's sources; run \"docker drover stack "
                   "deploy\" in its directory with the current plugin, or deploy from Git");
    if (!isNew && !isOnlyPlanned && hasFiles)
      draft.plan.warnings.push_back("service " + each.service +
                                    " keeps its image, because this client has not built it");
    const std::string inCompose = each.nameInCompose(request.stack);
    if (!buildsCommit && project.builds.size() > 1 && each.image.empty() &&
        site_.context.locator.isTag(inCompose))
      draft.plan.warnings.push_back("service " + each.service +
                                    ": this deploy does not update the image " + inCompose +
                                    "; remove that image, and give a Dockerfile that starts from "
                                    "it the additional context service:" +
                                    each.service);
    if (!isNew && !earlier.contains(each.service)) continue;
    BuiltImage image = (isNew ? built : earlier).at(each.service);
    image.definition = base::sha256(each.definition);
    useBuiltImage(request.stack, each, image, draft.content.specs);
    if (isNew) co_await images_.secure(image.name, request.stack + "_" + each.service);
    draft.content.images[each.service] = std::move(image);
  }
  // Neither change stores a revision, and neither can cancel a build that is copying its images.
  if (buildsCommit && wasActive && !isActive(stacks_, request.stack))
    throw base::ApiError(buildCanceledStatus,
                         "stack " + request.stack + " was stopped or removed during its build");
  if (built.empty() && !isOnlyPlanned) co_await images_.requireAll(draft.content.specs);
}

}  // namespace apps
