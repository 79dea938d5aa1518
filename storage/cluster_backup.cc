#include "storage/cluster_backup.h"

#include "base/digest.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/status_text.h"
#include "ingress/routing/proxy_guards.h"
#include "ingress/routing/weights.h"
#include "ingress/tls/cluster_certificates.h"
#include "storage/restarts.h"
#include "workloads/hooks/target.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/services/webhooks/webhook.h"

namespace storage {
namespace {

constexpr std::chrono::minutes saveClusterEvery(4);

// The others describe nodes and operations that a new cluster does not have.
const std::vector<std::string_view>& savedPrefixes() {
  static const std::vector<std::string_view> prefixes{overlay::networkKind.prefix,
                                                      "secret/",
                                                      "config/",
                                                      services::serviceKind.prefix,
                                                      services::webhookKind.prefix,
                                                      ingress::certificateKind.prefix,
                                                      ingress::weightsKind.prefix,
                                                      ingress::proxyGuardsKind.prefix,
                                                      "acme/",
                                                      hooks::targetKind.prefix,
                                                      "alert/rules",
                                                      "stack/",
                                                      "stack-revision/",
                                                      "catalog/",
                                                      storedVolumeKind.prefix};
  return prefixes;
}

void writeContainer(base::JsonWriter& json, const Site& site,
                    const catalog::ContainerIndex::Entry& entry) {
  const auto& [id, facts] = entry;
  const auto global = site.context.index.globals().find(id);
  const bool isCopy =
      global != site.context.index.globals().end() && global->second.second.isCopy();
  const cluster::Record* spec = site.context.records.find(facts.owner, catalog::specRecordOf(id));
  if (isCopy || orchestrator::isTask(facts.labels) || facts.names.empty() ||
      catalog::parseMovingName(facts.names.front()) || catalog::isRetiring(id, facts))
    return;
  json.object()
      .member("id", id)
      .member("name", facts.names.front())
      .member("created", facts.created);
  if (!facts.binds.empty()) json.member("node", facts.owner.text());
  json.member("running", facts.running).member("spec", spec ? spec->value : "");
  if (const std::string* policy = keptRestartPolicy(site.volumes, entry))
    json.member("restartPolicy", *policy);
  json.endObject();
}

}  // namespace

base::Task<std::vector<SavedState>> listSavedStates(Repository repository) {
  const std::string text = co_await repository.list();
  const rapidjson::Document json = base::parseJson(text);
  std::vector<SavedState> states;
  for (const rapidjson::Value& each : base::elements(json)) {
    if (isPlainName(base::text(each, "id")))
      states.push_back({std::string(base::text(each, "id")),
                        docker::parseTime(base::text(each, "time")) / 1'000'000});
  }
  std::ranges::stable_sort(states, {}, &SavedState::timeMs);
  co_return states;
}

ClusterBackup::ClusterBackup(Site& site)
    : site_(site),
      controller_(site.context,
                  {.name = "cluster-backup",
                   .runsOn = catalog::RunsOn::leader,
                   .resync = saveClusterEvery,
                   .grace = std::chrono::seconds(10),
                   .wakesOnNodes = false},
                  [this] { reconcile(); }) {
  site.context.feed.onObject(targetKind.prefix, [this](const std::string&) {
    nextAt_ = {};
    controller_.wake();
  });
}

void ClusterBackup::reconcile() {
  if (site_.context.loop.now() < nextAt_) return controller_.wakeAt(nextAt_);
  nextAt_ = site_.context.loop.now() + saveClusterEvery;
  if (!controller_.hasTasks()) controller_.spawn(discardResult(errorOf(saveAll())));
}

base::Task<> ClusterBackup::saveAll() {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire(backupLock, "cluster");
  if (!site_.context.leadership.hasQuorum()) co_return;
  std::string firstError;
  const std::map<std::string, Target> targets = site_.context.store.list(targetKind);
  for (const auto& each : targets) {
    if (each.second.isReadOnly) continue;
    const std::string error = co_await errorOf(save(each.second));
    if (error.empty()) failing_.erase(each.first);
    if (error.empty()) continue;
    if (firstError.empty()) firstError = "backup of the cluster's state failed: " + error;
    if (!failing_.insert(each.first).second) continue;
    site_.context.log.warn("cannot back up the cluster's state", {{"reason", error}});
    site_.reports.notify("backup-failed", "backup of the cluster's state failed: " + error);
  }
  if (!firstError.empty()) throw std::runtime_error(firstError);
}

bool ClusterBackup::isUpkeepDue(const Target& target) {
  const base::Time now = site_.context.loop.now();
  return site_.context.leadership.isLeader() &&
         now >= nextUpkeepAt_.try_emplace(target.id, now + std::chrono::hours(1)).first->second;
}

base::Task<> ClusterBackup::save(Target target) {
  const std::string state = describe(target), digest = base::sha256(state);
  const bool needsUpkeep = isUpkeepDue(target);
  if (saved_[target.id] == digest && !needsUpkeep) co_return;
  Repository repository =
      co_await Repository::onTarget(site_.workers, site_.peers.self(), target, clusterRepository);
  const bool exists = co_await repository.exists();
  if (!exists)
    throw std::runtime_error("backup target " + target.name +
                             " has no repository; check that it is mounted");
  co_await repository.saveFile(clusterFile, state);
  saved_[target.id] = digest;
  if (!needsUpkeep) co_return;
  const std::optional<Repository::Damage> damage = co_await repository.check("100%");
  if (damage) co_await repair(repository, *damage, state);
  co_await repository.forget(words("--keep-last=20", "--keep-within=2d", "--keep-daily=30",
                                   "--keep-monthly=12", "--prune"));
  nextUpkeepAt_[target.id] = site_.context.loop.now() + std::chrono::hours(24);
}

// Earlier states cannot be saved again, so the damaged ones go once the current one is whole.
base::Task<> ClusterBackup::repair(Repository repository, Repository::Damage damage,
                                   std::string state) {
  co_await repository.dropUnreadable(damage, "100%");
  co_await repository.saveFile(clusterFile, std::move(state));
  const std::vector<SavedState> states = co_await listSavedStates(repository);
  Arguments damaged;
  for (const SavedState& each : states) {
    const bool isWhole = co_await repository.isWhole(each.resticId);
    if (!isWhole && &each == &states.back()) throw std::runtime_error(damage.message);
    if (!isWhole) damaged.push_back(each.resticId);
  }
  if (!damaged.empty()) co_await repository.forget(damaged);
  site_.reports.notify("backup-failed", "the cluster's state was damaged and is saved again; " +
                                            std::to_string(damaged.size()) +
                                            " earlier states are lost: " + damage.message);
}

std::string ClusterBackup::describe(const Target& target) const {
  base::JsonWriter json;
  json.object()
      .member("version", clusterFileVersion)
      .member("target", target.name)
      .object("objects");
  for (std::string_view prefix : savedPrefixes()) {
    for (const auto& [id, value] : site_.context.store.list(catalog::textKind(prefix)))
      json.member(std::string(prefix) + id, value);
  }
  json.endObject().member("environment", cluster::ownEnvironmentName(site_.context.agent));
  json.members("access", site_.context.whole.store.list(catalog::textKind(cluster::accessObjects)));
  if (site_.clusterSettings) json.members("settings", site_.clusterSettings());
  json.list("pools");
  for (const auto& [id, pool] : site_.context.store.list(catalog::textKind("pool/")))
    json.value(base::text(base::child(base::parseJson(pool), "spec"), "Name"));
  json.endList().list("zones");
  for (const auto& [id, zone] : site_.context.store.list(catalog::textKind("zone/")))
    json.value(base::text(base::parseJson(zone), "Name"));
  json.endList().object("nodes");
  const std::vector<cluster::Node> nodes = site_.context.nodes.nodes();
  for (const cluster::Node& node : nodes) json.member(node.id.text(), node.name);
  json.endObject().list("containers");
  for (const cluster::Node& node : nodes) {
    for (const auto& [id, entry] : site_.context.index.of(node.id))
      writeContainer(json, site_, *entry);
  }
  return json.endList().endObject().text();
}

}  // namespace storage
