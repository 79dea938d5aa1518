#include "workloads/apps/model/request.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/api_error.h"
#include "base/duration.h"
#include "base/size.h"
#include "base/spelling.h"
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

using MemberTypes = std::map<std::string, rapidjson::Type>;

void checkMembers(const Json& object, const MemberTypes& types) {
  std::vector<std::string> names;
  for (const auto& each : types) names.push_back(each.first);
  for (const auto& [name, value] : membersOf(object)) {
    if (!types.contains(name)) {
      const std::string nearest = base::nearest(name, names);
      refuseRequest("unknown member " + labels::shown(name) +
                    (nearest.empty() ? "" : "; did you mean " + nearest + "?"));
    }
    if (!value->IsNull() && value->GetType() != types.at(name))
      refuseRequest(name + " has the wrong type");
    if (base::elements(*value).size() > maxListed) refuseRequest(name + " has too many entries");
    if (!std::ranges::all_of(base::elements(*value), &Json::IsString))
      refuseRequest(name + " must be a list of strings");
  }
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

GitLink readGitLink(const Json& json, const std::string& author) {
  constexpr auto text = rapidjson::kStringType;
  checkMembers(json, {{"URL", text},
                      {"Ref", text},
                      {"Dir", text},
                      {"Secret", text},
                      {"CA", text},
                      {"HostKey", text},
                      {"Poll", text},
                      {"Files", rapidjson::kArrayType},
                      {"EnvFiles", rapidjson::kArrayType},
                      {"Include", rapidjson::kArrayType}});
  GitLink link;
  link.remote = readGitRemote(json);
  link.files = base::texts(json, "Files");
  link.envFiles = base::texts(json, "EnvFiles");
  link.included = base::texts(json, "Include");
  link.author = author;
  if (const std::string_view poll = base::text(json, "Poll"); !poll.empty()) {
    const auto interval = base::parseLongDuration(poll == "off" ? "0" : poll);
    if (!interval || (interval->count() != 0 && *interval < std::chrono::seconds(5)))
      refuseRequest("Poll must be off, or a duration of at least 5s");
    link.poll = std::chrono::duration_cast<std::chrono::seconds>(*interval);
  }
  return link;
}

ClientMounts readClientMounts(const Json& json) {
  constexpr size_t maxDirectory = 4096, maxError = 2000;
  checkMembers(json, {{"Directory", rapidjson::kStringType},
                      {"Listings", rapidjson::kObjectType},
                      {"Errors", rapidjson::kObjectType}});
  const auto directory = docker::resolvePath("", "./" + plainText(at(json, "Directory")));
  if (!directory || directory->size() > maxDirectory)
    refuseRequest("Mounts.Directory must be the path of the project");
  ClientMounts mounts{*directory, textMembers(at(json, "Listings")),
                      textMembers(at(json, "Errors"))};
  for (const auto& [name, hash] : mounts.listings) {
    if (!hash.empty() && !docker::isHash(hash))
      refuseRequest("the listing of " + labels::shown(name) + " must be a SHA-256, or empty");
  }
  for (auto& each : mounts.errors) each.second = each.second.substr(0, maxError);
  return mounts;
}

void readDeployBody(const Json& json, DeployRequest& request) {
  constexpr auto text = rapidjson::kStringType, object = rapidjson::kObjectType;
  if (!json.IsObject()) refuseRequest("the body must be a JSON object");
  checkMembers(json, {{"Files", object},
                      {"BinaryFiles", object},
                      {"ComposeFiles", rapidjson::kArrayType},
                      {"EnvFiles", rapidjson::kArrayType},
                      {"OuterEnvFile", text},
                      {"Mounts", object},
                      {"KeepLive", rapidjson::kArrayType},
                      {"UseLocal", rapidjson::kArrayType},
                      {"Git", object},
                      {"Template", object},
                      {"Variables", object},
                      {"Environment", object},
                      {"Profiles", rapidjson::kArrayType},
                      {"Message", text},
                      {"OnFailure", text},
                      {"RegistryAuth", object}});
  const bool hasFiles = at(json, "Files").IsObject() || at(json, "BinaryFiles").IsObject();
  if (hasFiles + at(json, "Git").IsObject() + at(json, "Template").IsObject() > 1)
    refuseRequest("give only one of Files, Git and Template");
  request.source = readSource(json);
  for (const auto& [name, value] : membersOf(at(json, "Variables"))) {
    if (!value->IsNull()) continue;
    request.unset.insert(name);
    request.source.variables.erase(name);
  }
  checkVariables(request.source.variables, maxVariableBytes);
  checkVariables(request.source.environment, maxVariableBytes);
  if (hasFiles) checkFiles(request.source);
  if (!hasFiles && request.source.envFiles != docker::EnvFiles())
    refuseRequest("EnvFiles and OuterEnvFile need Files; for a repository, use Git.EnvFiles");
  if (at(json, "Mounts").IsObject()) request.mounts = readClientMounts(at(json, "Mounts"));
  if (request.mounts && !hasFiles) refuseRequest("Mounts needs Files");
  request.keepLive = base::texts(json, "KeepLive");
  request.useLocal = base::texts(json, "UseLocal");
  for (const std::vector<std::string>* paths : {&request.keepLive, &request.useLocal}) {
    for (const std::string& each : *paths) {
      if (each.empty() || each.starts_with('/'))
        refuseRequest("--keep-live and --use-local take paths that are relative to the project");
    }
  }
  request.hasProfiles = at(json, "Profiles").IsArray();
  if (at(json, "Git").IsObject()) request.git = readGitLink(at(json, "Git"), request.author);
  if (request.git) request.git->remote.isRestricted = request.isRestricted;
  if (at(json, "Template").IsObject()) {
    checkMembers(at(json, "Template"), {{"Catalog", text}, {"Name", text}, {"Version", text}});
    Labels given = base::textMap(json, "Template");
    request.origin = {given["Catalog"], given["Name"], given["Version"], "", ""};
  }
  request.message = base::text(json, "Message");
  if (request.message.size() > maxMessage) refuseRequest("the message is longer than 500 bytes");
  if (const std::string_view action = base::text(json, "OnFailure"); !action.empty()) {
    if (action != "pause" && action != "rollback")
      refuseRequest("OnFailure must be pause or rollback");
    request.rollsBackOnFailure = action == "rollback";
  }
  request.registryAuth = base::textMap(json, "RegistryAuth");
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

DeployRequest readDeployRequest(const catalog::ApiRequest& given) {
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
  request.overwritesDrift = given.query.flag("force");
  request.liftsProtection = given.liftsProtection;
  const std::map<std::string, ResolveImages> modes{{"", ResolveImages::always},
                                                   {"always", ResolveImages::always},
                                                   {"changed", ResolveImages::changed},
                                                   {"never", ResolveImages::never}};
  auto mode = modes.find(given.query.value("resolve-image"));
  if (mode == modes.end()) refuseRequest("resolve-image must be always, changed or never");
  request.resolve = mode->second;
  if (!given.body.empty()) readDeployBody(base::parseJson(given.body), request);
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
