#include "workloads/apps/tools/merge_runner.h"

#include <fstream>

#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/object_store.h"
#include "docker/internal_objects.h"

// See contrib/cmake/merge_image.cmake.
extern "C" const char droverMergeImage[], droverMergeImageEnd[];

namespace apps {
namespace {

constexpr size_t maxRememberedImages = 64, maxReportedPaths = 1000;
constexpr int64_t mergeMemoryLimit = int64_t{512} << 20;
constexpr std::chrono::minutes mergeTimeout(10);

void requireEngineCall(const catalog::NodeReply& reply, const std::string& action) {
  if (!reply.done) throw base::ApiError(500, "cannot " + action + ": " + reply.why());
}

std::vector<std::string> commandOf(const MergeJob& job) {
  std::vector<std::string> words{"/drover-merge",
                                 "tree=" + job.tree,
                                 job.writes ? "writes=1" : "writes=0",
                                 job.isEarly ? "early=1" : "early=0",
                                 job.hasOtherWriters ? "shared=1" : "shared=0",
                                 job.isRollback ? "rollback=1" : "rollback=0",
                                 "user=" + std::to_string(job.user),
                                 "group=" + std::to_string(job.group)};
  for (const auto& [name, paths] : {std::pair("use-local=", &job.useLocal),
                                    {"keep-live=", &job.keepLive},
                                    {"removes=", &job.removes},
                                    {"probe=", &job.probes},
                                    {"mounted=", &job.mounted},
                                    {"writable=", &job.writable}}) {
    for (const std::string& each : *paths) words.push_back(name + docker::escapeWord(each));
  }
  return words;
}

std::string mergeContainer(const std::string& image, const MergeJob& job,
                           const std::string& report) {
  base::JsonWriter json;
  json.object().member("Image", image).members("Cmd", commandOf(job));
  json.member("NetworkDisabled", true).object("HostConfig").member("NetworkMode", "none");
  json.member("ReadonlyRootfs", true).member("AutoRemove", true).member("Init", false);
  json.members("CapDrop", {"ALL"}).members("CapAdd", {"CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID"});
  json.members("SecurityOpt", std::vector<std::string>{"no-new-privileges", "label=disable"});
  json.member("Memory", mergeMemoryLimit).object("LogConfig").member("Type", "none").endObject();
  json.list("Mounts").object().member("Type", "volume").member("Source", job.volume);
  json.member("Target", "/volume").member("ReadOnly", !job.writes);
  json.object("VolumeOptions").member("NoCopy", true).endObject().endObject();
  json.object().member("Type", "bind").member("Source", job.objects).member("Target", "/objects");
  json.member("ReadOnly", true).endObject();
  json.object().member("Type", "bind").member("Source", report).member("Target", "/report");
  return json.endObject().endList().endObject().endObject().text();
}

MergeReport readMergeReport(const std::string& path, const std::string& volume) {
  MergeReport report;
  std::ifstream lines(path);
  std::string error = "drover-merge has ended without a result";
  for (std::string line; std::getline(lines, line);) {
    if (line == "done") return report;
    report.isDeferred = report.isDeferred || line == "deferred";
    const std::string value = docker::unescapeWord(line.substr(line.find(' ') + 1)).value_or("");
    if (line.starts_with("error ")) error = value;
    std::vector<std::string>& paths = line.starts_with("data ")      ? report.withData
                                      : line.starts_with("emptied ") ? report.emptied
                                      : line.starts_with("removed ") ? report.removed
                                                                     : report.conflicts;
    if (value.starts_with('/') && paths.size() < maxReportedPaths) paths.push_back(value.substr(1));
  }
  throw base::ApiError(500, "volume " + volume + ": " + error);
}

}  // namespace

MergeRunner::MergeRunner(catalog::NodeClient client)
    : client_(client), image_(client, "merge", {droverMergeImage, droverMergeImageEnd}) {}

base::Task<catalog::NodeReply> MergeRunner::call(const char* method, std::string target,
                                                 std::string body) const {
  return client_.call(
      catalog::NodeClient::here(),
      catalog::changeCall(method, std::move(target), std::move(body), mergeTimeout));
}

base::Task<MergeReport> MergeRunner::run(ContentStore store, MergeJob job) {
  // The engine would create a missing volume.
  const catalog::NodeReply volume =
      co_await call("GET", "/volumes/" + base::encodeQueryValue(job.volume));
  if (volume.status == 404 && !job.writes) co_return MergeReport();
  requireEngineCall(volume, "find volume " + job.volume);
  job.objects = store.objectsDirectory();
  const std::string name = std::string(docker::internalPrefix) + "merge." + job.volume;
  const std::string path = "/containers/" + base::encodeQueryValue(name);
  const std::string create = "/containers/create?name=" + base::encodeQueryValue(name);
  const std::filesystem::path report = store.directory() / "report";
  std::filesystem::remove(report);
  std::ofstream(report).close();
  std::filesystem::permissions(report, std::filesystem::perms(0666));
  catalog::NodeReply reply;
  // The image may be pruned at any time, and a droverd that was killed may have left a container.
  for (int attempt = 0; attempt < 3 && !reply.done; attempt++) {
    if (reply.status == 409) co_await call("DELETE", path + "?force=1");
    const std::string image = co_await image_.ensure();
    reply = co_await call("POST", create, mergeContainer(image, job, report));
  }
  if (reply.done) reply = co_await call("POST", path + "/start");
  if (!reply.done) co_await call("DELETE", path + "?force=1");
  requireEngineCall(reply, "run drover-merge for volume " + job.volume);
  co_await call("POST", path + "/wait?condition=removed");
  co_return readMergeReport(report, job.volume);
}

// The task's own container cannot be read, because the subpaths of its mounts may not exist yet.
base::Task<std::string> MergeRunner::readPasswd(std::string image) {
  if (passwd_.contains(image)) co_return passwd_.at(image);
  const std::string name = std::string(docker::internalPrefix) + "user." + catalog::randomId();
  base::JsonWriter json;
  json.object().member("Image", image).members("Cmd", {"never-started"});
  json.member("NetworkDisabled", true).endObject();
  const catalog::NodeReply created =
      co_await call("POST", "/containers/create?name=" + name, json.text());
  requireEngineCall(created, "look up the task's user");
  const catalog::NodeReply archive =
      co_await call("GET", "/containers/" + name + "/archive?path=/etc/passwd");
  co_await call("DELETE", "/containers/" + name + "?v=1");
  if (archive.status != 404) requireEngineCall(archive, "look up the task's user");
  if (passwd_.size() >= maxRememberedImages) passwd_.clear();
  co_return passwd_[image] = archive.done ? services::firstFileOfArchive(archive.body) : "";
}

base::Task<std::optional<services::UserIds>> MergeRunner::userOf(std::string container) {
  const catalog::NodeReply found =
      co_await client_.inspect(catalog::NodeClient::here(), std::move(container));
  requireEngineCall(found, "look up the task's user");
  const rapidjson::Document json = base::parseJson(found.body);
  const std::string_view given = base::text(base::child(json, "Config"), "User");
  const std::optional<services::UserIds> ids = services::resolveUser(given, "");
  if (ids && (ids->user == 0 || ids->group != 0)) co_return ids;
  const std::string passwd = co_await readPasswd(std::string(base::text(json, "Image")));
  co_return services::resolveUser(given, passwd);
}

}  // namespace apps
