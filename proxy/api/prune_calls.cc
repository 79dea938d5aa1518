#include "proxy/api/prune_calls.h"

#include <algorithm>
#include <ctime>

#include "base/api_error.h"
#include "base/fault.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/volume_record.h"
#include "docker/protection.h"
#include "labels/update_labels.h"
#include "operations/cleanup/image_removal.h"
#include "proxy/api/protection_guard.h"
#include "proxy/api/removal_rights.h"
#include "proxy/http/respond.h"
#include "storage/jobs/stopped_containers.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/task_volumes.h"

namespace proxy {
namespace {

constexpr base::milliseconds recordsArriveWithin(10'000), checkRecordsEvery(50);

// An engine knows neither locks nor protected objects.
bool isLeftToEngines(const Exchange& exchange, bool hasLocked) {
  return exchange.principal.isAdmin() && (!hasLocked || liftsProtection(exchange));
}

}  // namespace

// Just after a start, the records do not show what is locked or needed.
base::Task<bool> PruneCalls::awaitRecords() const {
  const base::Time deadline = parts_.loop.now() + recordsArriveWithin;
  const auto isMissing = [](const cluster::Node& node) { return node.up && !node.complete; };
  while (parts_.nodes.clustered() && std::ranges::any_of(parts_.nodes.nodes(), isMissing)) {
    if (parts_.loop.now() >= deadline) co_return false;
    co_await base::sleepFor(parts_.loop, checkRecordsEvery);
  }
  co_return true;
}

// An update prepares a container long before it starts it. After a restart of all nodes, only its
// container shows that a global job must not run again.
std::set<std::string> PruneCalls::tasksThatNeedContainers() const {
  std::set<std::string> tasks;
  for (const auto& [id, service] : parts_.services.services()) {
    for (const auto& [taskId, task] : parts_.services.tasksOf(id)) {
      if (services::hasDoneItsWork(service, task) ||
          (isLive(task) && task.state < services::State::running))
        tasks.insert(task.id);
    }
  }
  return tasks;
}

base::Task<> PruneCalls::containers(Exchange& exchange, RouteMatch match) {
  const bool hasRecords = co_await awaitRecords();
  bool hasLocked = !hasRecords || !tasksThatNeedContainers().empty() ||
                   storage::mayHaveStoppedContainers(parts_.storage);
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      // The image watch may stop a container at any time, and needs it if the update fails.
      hasLocked = hasLocked ||
                  catalog::findLabel(entry->second.labels, docker::protectionMarkLabel) ||
                  catalog::findLabel(entry->second.labels, labels::imageWatchLabel);
    }
  }
  if (isLeftToEngines(exchange, hasLocked))
    co_return co_await parts_.all.prune(exchange, match, "containers");
  co_await pruneUnlocked(exchange, match, "containers");
}

std::set<std::string> PruneCalls::volumesOfServices() const {
  std::set<std::string> names;
  for (const auto& [id, service] : parts_.services.services())
    names.merge(services::namedVolumesOf(service));
  return names;
}

base::Task<> PruneCalls::volumes(Exchange& exchange, RouteMatch match) {
  const bool hasRecords = co_await awaitRecords();
  bool hasLocked = !hasRecords || !volumesOfServices().empty();
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    parts_.records.eachOf(node.id, catalog::volumeKind.prefix,
                          [&](const auto&, const cluster::Record& record) {
                            const auto facts = catalog::volumeFacts(record.value);
                            hasLocked = hasLocked || (facts && facts->isLocked);
                          });
  }
  if (isLeftToEngines(exchange, hasLocked))
    co_return co_await parts_.all.prune(exchange, match, "volumes");
  co_await pruneUnlocked(exchange, match, "volumes");
}

PruneCalls::Query PruneCalls::readQuery(const Exchange& exchange, const RouteMatch& match,
                                        std::string_view kind) const {
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  if (!query) throw base::ApiError(400, "invalid filter");
  std::vector<std::string> wanted = docker::takeNodeFilter(*query);
  if (exchange.seesOneNode) wanted = {std::string(parts_.nodes.self().text())};
  const std::string_view version =
      match.version.empty() ? parts_.local.engineVersion() : match.version;
  base::Result<PruneRules> rules = pruneRules(*query, kind, version, std::time(nullptr));
  if (!rules.ok()) throw base::ApiError(400, rules.why());
  rules.value().clusterId = parts_.nodes.clusterId();
  std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  std::erase_if(nodes, [&](const cluster::Node& each) {
    return !each.up || !docker::wantsNode(wanted, each.id.text(), each.name);
  });
  return {std::move(rules.value()), std::move(nodes)};
}

// A node can be dead although it counts as up. Then every copy of a needed image stays.
base::Task<cleanup::KeptCopies> PruneCalls::confirmedCopies() {
  cleanup::KeptCopies kept = parts_.neededImages.copiesToKeep();
  bool areConfirmed = true;
  for (const auto& [id, images] : kept) {
    const std::optional<cluster::Node> node = parts_.locator.node(id);
    catalog::NodeReply found;
    if (node) found = co_await parts_.nodeClient.get(*node, "/images/" + *images.begin() + "/json");
    areConfirmed = areConfirmed && found.done;
  }
  if (areConfirmed) co_return kept;
  const cleanup::Needs needs = parts_.neededImages.ofServices();
  for (const auto& [content, copy] : parts_.neededImages.inventory()) {
    if (needs.contains(content)) kept[copy.node].insert(copy.id);
  }
  co_return kept;
}

// An engine knows only its own containers, and would delete the image of a rollback.
base::Task<> PruneCalls::images(Exchange& exchange, RouteMatch match) {
  const bool hasRecords = co_await awaitRecords();
  const cleanup::KeptCopies kept = co_await confirmedCopies();
  if (hasRecords && kept.empty()) co_return co_await parts_.all.prune(exchange, match, "images");
  Query query = readQuery(exchange, match, "images");
  PrunedImages pruned;
  base::Scope pruning(base::tellFaults(parts_.log, "prune"));
  for (const cluster::Node& node : query.nodes) {
    if (!node.complete) {
      parts_.log.warn("node was not pruned",
                      {{"node", node.name}, {"reason", "it has not reported its images yet"}});
      continue;
    }
    query.rules.keptImages = kept.contains(node.id) ? kept.at(node.id) : std::set<std::string>();
    for (const auto& [id, entry] : parts_.index.of(node.id))
      query.rules.keptImages.insert(entry->second.imageId);
    pruning.spawn(pruneImages(node, query.rules, pruned));
  }
  while (!pruning.empty()) co_await pruning.taskEnded().wait();
  base::JsonWriter json;
  json.object().list("ImagesDeleted");
  for (const std::string& each : pruned.entries) json.raw(each);
  json.endList().member("SpaceReclaimed", pruned.reclaimed);
  const std::string body = json.endObject().text() + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

base::Task<> PruneCalls::pruneImages(cluster::Node node, PruneRules rules, PrunedImages& pruned) {
  base::HttpCall listing = base::httpGet("/images/json?shared-size=1", diskTimeout, parts_.maxBody);
  const catalog::NodeReply listed = co_await parts_.nodeClient.call(node, std::move(listing));
  if (!listed.done) {
    parts_.log.warn("node was not pruned", {{"node", node.name}, {"reason", listed.why()}});
    co_return;
  }
  const std::vector<PrunableImage> candidates = prunableImages(listed.body, rules);
  for (const PrunableImage& image : candidates) {
    const cleanup::ImageRemoval removal =
        co_await cleanup::removeImage(parts_.nodeClient, node, image.id, image.tags);
    if (removal.status.ok()) pruned.reclaimed += image.size;
    for (const std::string& each : removal.entries) {
      if (!std::ranges::contains(pruned.entries, each)) pruned.entries.push_back(each);
    }
  }
}

base::Task<> PruneCalls::pruneUnlocked(Exchange& exchange, RouteMatch match,
                                       std::string_view kind) {
  Query query = readQuery(exchange, match, kind);
  if (kind == "volumes") query.rules.keptVolumes = volumesOfServices();
  if (kind == "containers") query.rules.keptTasks = tasksThatNeedContainers();

  std::vector<Prunable> removed;
  base::Scope pruning(base::tellFaults(parts_.log, "prune"));
  for (const cluster::Node& node : query.nodes)
    pruning.spawn(pruneNode(exchange, node, kind, query.rules, removed));
  while (!pruning.empty()) co_await pruning.taskEnded().wait();

  uint64_t reclaimed = 0;
  base::JsonWriter json;
  json.object().list(kind == "volumes" ? "VolumesDeleted" : "ContainersDeleted");
  for (const Prunable& each : removed) {
    json.value(std::string_view(each.id));
    reclaimed += each.size;
  }
  json.endList().member("SpaceReclaimed", reclaimed);
  const std::string body = json.endObject().text() + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

// The engine rejects the removal of an object that has come into use meanwhile.
base::Task<> PruneCalls::pruneNode(const Exchange& exchange, cluster::Node node,
                                   std::string_view kind, const PruneRules& rules,
                                   std::vector<Prunable>& removed) {
  const bool isVolumes = kind == "volumes";
  base::HttpCall listing = base::httpGet(
      isVolumes ? "/system/df?type=volume&verbose=1" : "/containers/json?all=1&size=1", diskTimeout,
      parts_.maxBody);
  const catalog::NodeReply listed = co_await parts_.nodeClient.call(node, std::move(listing));
  if (!listed.done) {
    parts_.log.warn("node was not pruned", {{"node", node.name}, {"reason", listed.why()}});
    co_return;
  }
  const std::vector<Prunable> candidates =
      isVolumes ? prunableVolumes(listed.body, rules) : prunableContainers(listed.body, rules);
  const docker::Effect effect = isVolumes ? docker::Effect::none : docker::Effect::stop;
  using Kind = allowlist::Reference::Kind;
  const Kind judged = isVolumes ? Kind::volume : Kind::container;
  for (const Prunable& each : candidates) {
    const bool isAllowed = co_await mayRemove(exchange, parts_.restrictions, judged, each.id);
    if (!isAllowed || (!isVolumes && storage::willBeStarted(parts_.storage, each.id))) continue;
    base::HttpCall removal = catalog::changeCall(
        "DELETE", "/" + std::string(kind) + "/" + base::encodeQueryValue(each.id));
    const catalog::NodeReply reply =
        co_await parts_.nodeClient.change(node, std::move(removal), effect, each.id);
    if (reply.status == 204) removed.push_back(each);
  }
}

}  // namespace proxy
