#include "operations/cleanup/large_logs.h"

#include <filesystem>

#include "base/offload.h"
#include "base/size.h"
#include "cluster/catalog/container_spec.h"

namespace cleanup {
namespace {

constexpr uint64_t largeLogBytes = 100'000'000;
constexpr size_t maxNamedLogs = 5;

// The engine copies its default options into each container's configuration.
bool hasUnlimitedLog(const std::string& spec) {
  const rapidjson::Document json = base::parseJson(spec);
  const rapidjson::Value& log = base::child(base::child(json, "HostConfig"), "LogConfig");
  return base::text(log, "Type") == "json-file" &&
         base::text(base::child(log, "Config"), "max-size").empty();
}

using LogSizes = std::multimap<uint64_t, std::string, std::greater<>>;  // the IDs of containers

// Blocks.
LogSizes findLargeLogs(const std::filesystem::path& engineDirectory,
                       const std::vector<std::string>& ids) {
  LogSizes large;
  for (const std::string& id : ids) {
    std::error_code error;
    const uint64_t size =
        std::filesystem::file_size(engineDirectory / "containers" / id / (id + "-json.log"), error);
    if (!error && size >= largeLogBytes) large.emplace(size, id);
  }
  return large;
}

}  // namespace

LargeLogs::LargeLogs(catalog::Context& c)
    : c_(c),
      controller_(c,
                  {.name = "large-logs",
                   .resync = std::chrono::minutes(5),
                   .grace = std::chrono::seconds(3),
                   .wakesOnNodes = false},
                  [this] { return measure(); }) {}

base::Task<> LargeLogs::measure() {
  std::vector<std::string> ids;
  for (const auto& each : c_.index.of(c_.nodes.self())) ids.emplace_back(each.first);
  if (ids.empty()) co_return warnings_.clear();
  const catalog::NodeReply info = co_await c_.nodeClient.get(catalog::NodeClient::here(), "/info");
  auto work = [ids = std::move(ids),
               directory = std::string(base::text(base::parseJson(info.body), "DockerRootDir"))] {
    return findLargeLogs(directory, ids);
  };
  const LogSizes large = co_await base::offload(c_.loop, std::move(work));
  warnings_.clear();
  for (const auto& [size, id] : large) {
    const catalog::ContainerIndex::Entry* entry = c_.index.find(id).entry;
    if (!entry || entry->second.names.empty() || warnings_.size() == maxNamedLogs) continue;
    const cluster::Record* spec = c_.records.find(c_.nodes.self(), catalog::specRecordOf(id));
    if (spec && hasUnlimitedLog(spec->value))
      warnings_.push_back("the log of container " + entry->second.names.front() + " has " +
                          base::shortSize(size) + " and no limit");
  }
}

}  // namespace cleanup
