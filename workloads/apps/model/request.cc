#include "workloads/apps/model/request.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/api_error.h"
#include "base/duration.h"
#include "base/size.h"
#include "base/utf8.h"
#include "docker/file_tree.h"
#include "labels/text.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

constexpr size_t maxVariables = 500, maxVariableBytes = size_t{128} * 1024, maxMessage = 500;
constexpr size_t maxPathLength = 255, maxListed = 32, maxAuthBytes = size_t{64} * 1024;

[[noreturn]] void refuseRequest(const std::string& why) {
  throw base::ApiError(400, why);
}

const api::Texts& limited(const api::Texts& list, const char* name) {
  if (list.size() > maxListed) refuseRequest(std::string(name) + " has too many entries");
  return list;
}

// A number or a boolean stands for its text, and null for an empty one.
docker::Variables variablesOf(const std::map<std::string, base::RawJson>& given) {
  docker::Variables variables;
  for (const auto& [name, value] : given) {
    const rapidjson::Document json = base::parseJson(value.text);
    if (json.IsArray() || json.IsObject())
      refuseRequest("the value of " + labels::shown(name) +
                    " must be a string, a number or a boolean");
    variables[name] = plainText(json);
  }
  return variables;
}

void checkVariables(const docker::Variables& variables, size_t maxBytes) {
  size_t bytes = 0;
  for (const auto& [name, value] : variables) {
    bytes += name.size() + value.size();
    if (!base::isText(value))
      refuseRequest("the value of " + labels::shown(name) + " must be text in UTF-8");
  }
  if (variables.size() > maxVariables || bytes > maxBytes)
    refuseRequest("there are too many variables, or their values are too long");
}

GitLink readGitLink(const api::GitSource& given, const std::string& author) {
  GitLink link;
  link.remote = readGitRemote(given);
  link.files = limited(given.files, "Files");
  link.envFiles = limited(given.envFiles, "EnvFiles");
  link.included = limited(given.included, "Include");
  link.author = author;
  if (const std::string_view poll = given.poll; !poll.empty()) {
    const auto interval = base::parseLongDuration(poll == "off" ? "0" : poll);
    if (!interval || (interval->count() != 0 && *interval < std::chrono::seconds(5)))
      refuseRequest("Poll must be off, or a duration of at least 5s");
    link.poll = std::chrono::duration_cast<std::chrono::seconds>(*interval);
  }
  return link;
}

ClientMounts readClientMounts(const api::MountedPaths& given) {
  constexpr size_t maxDirectory = 4096, maxError = 2000;
  const auto directory = docker::resolvePath("", "./" + given.directory);
  if (!directory || directory->size() > maxDirectory)
    refuseRequest("Mounts.Directory must be the path of the project");
  ClientMounts mounts{*directory, given.listings, given.errors};
  for (const auto& [name, hash] : mounts.listings) {
    if (!hash.empty() && !docker::isHash(hash))
      refuseRequest("the listing of " + labels::shown(name) + " must be a SHA-256, or empty");
  }
  for (auto& each : mounts.errors) each.second = each.second.substr(0, maxError);
  return mounts;
}

Source sourceOf(const api::Deploy& body) {
  Source source{body.files.value_or(docker::Files()), limited(body.composeFiles, "ComposeFiles"),
                limited(body.profiles.value_or(api::Texts()), "Profiles"),
                variablesOf(body.variables), variablesOf(body.environment)};
  if (body.envFiles) source.envFiles.named = limited(*body.envFiles, "EnvFiles");
  source.envFiles.outer = body.outerEnvFile;
  addBinaryFiles(source, body.binaryFiles.value_or(docker::Files()));
  return source;
}

void readDeployBody(const api::Deploy& body, DeployRequest& request) {
  const bool hasFiles = body.files || body.binaryFiles;
  if (hasFiles + body.git.has_value() + body.origin.has_value() > 1)
    refuseRequest("give only one of Files, Git and Template");
  request.source = sourceOf(body);
  for (const auto& [name, value] : body.variables) {
    if (!value.text.empty()) continue;
    request.unset.insert(name);
    request.source.variables.erase(name);
  }
  checkVariables(request.source.variables, maxVariableBytes);
  checkVariables(request.source.environment, maxVariableBytes);
  if (hasFiles) checkFiles(request.source);
  if (!hasFiles && request.source.envFiles != docker::EnvFiles())
    refuseRequest("EnvFiles and OuterEnvFile need Files; for a repository, use Git.EnvFiles");
  request.unedited = body.unedited;
  if (request.unedited && !hasFiles) refuseRequest("Unedited needs Files");
  size_t uneditedBytes = 0;
  for (const auto& each : body.unedited.value_or(docker::Files()))
    uneditedBytes += each.second.size();
  if (uneditedBytes > docker::maxProjectBytes) refuseRequest("Unedited exceeds 512 KiB");
  if (body.mounts) request.mounts = readClientMounts(*body.mounts);
  if (request.mounts && !hasFiles) refuseRequest("Mounts needs Files");
  request.keepLive = limited(body.keepLive, "KeepLive");
  request.useLocal = limited(body.useLocal, "UseLocal");
  for (const std::vector<std::string>* paths : {&request.keepLive, &request.useLocal}) {
    for (const std::string& each : *paths) {
      if (each.empty() || each.starts_with('/'))
        refuseRequest("--keep-live and --use-local take paths that are relative to the project");
    }
  }
  request.hasProfiles = body.profiles.has_value();
  request.buildsAll = body.buildsAll;
  request.builtImages = body.builtImages;
  if (!request.builtImages.empty() && !hasFiles) refuseRequest("BuiltImages needs Files");
  if (body.git) request.git = readGitLink(*body.git, request.author);
  if (request.git) request.git->remote.isRestricted = request.isRestricted;
  if (body.origin)
    request.origin = {body.origin->catalog, body.origin->name, body.origin->version, "", ""};
  request.message = body.message;
  if (request.message.size() > maxMessage) refuseRequest("the message is longer than 500 bytes");
  if (!body.onFailure.empty()) request.rollsBackOnFailure = body.onFailure == "rollback";
  request.takesSnapshots = body.takesSnapshots;
  request.registryAuth = body.registryAuth;
  checkVariables(request.registryAuth, maxAuthBytes);
  for (const auto& each : request.registryAuth) {
    if (labels::hasControls(each.second)) refuseRequest("RegistryAuth must be in base64");
  }
}

}  // namespace

std::optional<uint64_t> revisionParameter(const docker::Query& query, const std::string& name) {
  if (query.value(name).empty()) return std::nullopt;
  const std::optional<uint64_t> number = base::parseCount(query.value(name));
  if (!number) refuseRequest(name + " must be the number of a revision");
  return number;
}

DeployRequest readDeployRequest(const catalog::ApiRequest& given, const api::Deploy& body) {
  DeployRequest request;
  request.stack = given.object;
  if (!RE2::FullMatch(request.stack, "[A-Za-z0-9][A-Za-z0-9_.-]{0,60}"))
    refuseRequest(
        "a stack's name must start with a letter or digit, and have at most 61 letters, digits "
        "and \"_.-\"");
  request.author = given.principal.name;
  request.isRestricted = !given.principal.isAdmin();
  request.version = revisionParameter(given.query, "version");
  request.isDryRun = given.query.flag("dry-run");
  request.omitsProject = given.query.flag("without-project");
  if (request.omitsProject && !request.isDryRun) refuseRequest("without-project needs dry-run");
  request.overwritesDrift = given.query.flag("force");
  request.liftsProtection = given.liftsProtection;
  const std::map<std::string, ResolveImages> modes{{"", ResolveImages::always},
                                                   {"always", ResolveImages::always},
                                                   {"changed", ResolveImages::changed},
                                                   {"local", ResolveImages::local},
                                                   {"never", ResolveImages::never}};
  auto mode = modes.find(given.query.value("resolve-image"));
  if (mode == modes.end()) refuseRequest("resolve-image must be always, changed, local or never");
  request.resolve = mode->second;
  readDeployBody(body, request);
  return request;
}

docker::ProjectOptions optionsOf(const std::string& stack, const Source& source) {
  docker::ProjectOptions options{
      .stack = stack, .composeFiles = source.composeFiles, .envFiles = source.envFiles};
  options.variables = [&source](const std::string& name) {
    const std::optional<std::string_view> value = docker::findVariable(source.variables, name);
    return value ? value : docker::findVariable(source.environment, name);
  };
  return options;
}

void checkFiles(Source& source) {
  size_t bytes = 0;
  for (const auto& [path, content] : source.files) {
    bytes += content.size();
    if (path.empty() || path.size() > maxPathLength || docker::resolvePath("", path) != path ||
        labels::hasControls(path))
      refuseRequest("the path " + labels::shown(path) +
                    " must be relative, without \".\" and \"..\", and at most 255 bytes long");
    for (std::string above = path; !(above = docker::directoryOf(above)).empty();) {
      if (source.files.contains(above)) refuseRequest(above + " is both a file and a directory");
    }
  }
  if (bytes > docker::maxProjectBytes || source.files.size() > docker::maxProjectFiles)
    throw base::ApiError(413, "the stack exceeds the limit of 512 KiB in 256 files");
  if (source.composeFiles.empty()) {
    const docker::ProjectSearch search = docker::searchFiles(source.files, optionsOf("", source));
    source.composeFiles = search.composeFiles();
    source.envFiles = search.envFiles();
  }
  if (source.composeFiles.empty())
    refuseRequest("there is no compose.yaml or docker-compose.yml; name the Compose file");
  for (const std::string& each : source.composeFiles) {
    if (!source.files.contains(each))
      refuseRequest("the Compose file " + labels::shown(each) + " does not exist");
  }
}

}  // namespace apps
