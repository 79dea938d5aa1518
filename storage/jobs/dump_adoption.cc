#include "storage/jobs/dump_adoption.h"

#include "storage/jobs/dumps.h"
#include "storage/jobs/label_sources.h"
#include "storage/model/dump.h"
#include "workloads/orchestrator/model/container_labels.h"

namespace storage {

DumpAdoption::DumpAdoption(Site& site, Adoption& adoption)
    : site_(site),
      adoption_(adoption),
      chores_(site.context, controller_),
      controller_(
          site.context,
          {.name = "storage-dumps", .delay = milliseconds(100), .resync = std::chrono::minutes(1)},
          [this] { reconcile(); }, [this] { chores_.clear(); }) {
  site.context.feed.on(
      catalog::containerKind, {[this](const auto& record) {
        const bool hasLabel = catalog::findLabel(record.value.labels, labels::dumpLabel);
        hasSeenLabel_ = hasSeenLabel_ || hasLabel;
        if (hasLabel || (hasSeenLabel_ && record.owner == site_.context.nodes.self()))
          controller_.wake();
      }});
  site.volumes.onChange([this] {
    hasSeenLabel_ = hasSeenLabel_ || std::ranges::any_of(site_.volumes.all(), [](const auto& each) {
                      return each.second.isDump();
                    });
    controller_.wake();
  });
}

void DumpAdoption::reconcile() {
  const std::optional<cluster::Node> self = site_.peers.find(site_.peers.self());
  if (!hasSeenLabel_ || !self || !self->complete) return;
  if (!site_.context.leadership.isSynced(site_.context.leadership.enteredAt() +
                                         std::chrono::seconds(10)))
    return controller_.wakeAfter(std::chrono::seconds(1));
  std::map<std::string, std::string> names;  // with the ID of one of their containers
  std::set<std::string> labeled;             // also if the container is about to restart
  for (const auto& [id, entry] : site_.context.index.of(self->id)) {
    const catalog::ContainerFacts& facts = entry->second;
    if (!facts.running || facts.names.empty()) continue;
    const labels::Labels given = orchestrator::mapped(facts.labels);
    std::string name = dumpNameOf(given, facts.names.front());
    if (isOneOff(given)) continue;
    if (labels::dumpOf(given).isOn()) labeled.insert(name);
    if (given.contains(labels::dumpLabel) || site_.volumes.named(name))
      names.emplace(std::move(name), id);
  }
  for (const auto& [name, container] : names) {
    const std::vector<User> sources = dumpSourcesOn(site_, self->id, name);
    const Volume* dump = site_.volumes.named(name);
    if (!sources.empty()) {
      reconcileDump(name, *std::ranges::max_element(sources, {}, &User::created));
    } else if (!labeled.contains(name) && dump && site_.isHome(*dump) &&
               !dump->containerLabels.empty()) {
      // Its container has come back without the label.
      chores_.run("relabel " + name, relabel(*dump, LabelSource(), container));
    }
  }
}

void DumpAdoption::reconcileDump(const std::string& name, const User& source) {
  const LabelSource given{dumpLabelsOf(source.labels), sourceNameOf(source.labels, source.name),
                          projectOf(source.labels)};
  const Volume* dump = site_.volumes.named(name);
  if (dump && site_.isHome(*dump)) {
    if (given.differsFrom(*dump)) chores_.run("relabel " + name, relabel(*dump, given, source.id));
    return;
  }
  if (!isFirstWithSource(name, dump)) return;
  if (dump) return chores_.run("take over " + name, takeOver(*dump, source.id));
  Volume added;
  added.name = name;
  defineDump(added, labels::dumpOf(source.labels).preset, false);
  added.containerLabels = given.labels;
  added.labelSource = given.name;
  added.project = given.project;
  chores_.run("adopt " + name, adopt(std::move(added)), nullptr, std::chrono::seconds(5));
}

// The home keeps the dump for as long as it has a container.
bool DumpAdoption::isFirstWithSource(const std::string& name, const Volume* dump) const {
  return std::ranges::none_of(site_.context.nodes.nodes(), [&](const cluster::Node& node) {
    const bool isHome = dump && dump->home == node.id.text();
    if (node.self || !node.up || (!isHome && site_.context.nodes.self() < node.id)) return false;
    return (isHome && !node.complete) || !dumpSourcesOn(site_, node.id, name).empty();
  });
}

// The replicas of a service start on several nodes at once.
base::Task<> DumpAdoption::adopt(Volume dump) {
  std::function<base::Task<>()> work = [this, &dump] {
    return discardResult(adoption_.adopt(dump.name, dump));
  };
  co_await site_.context.store.withLease("adopt/dumps", "protect " + dump.name, work);
}

base::Task<> DumpAdoption::relabel(Volume dump, LabelSource source, std::string container) {
  co_await requireSameProtection(site_, dump, std::move(container));
  co_await adoption_.relabel(dump.id, std::move(source));
}

// The former home keeps its snapshots until they expire.
base::Task<> DumpAdoption::takeOver(Volume dump, std::string container) {
  co_await requireSameProtection(site_, dump, std::move(container));
  Directory::Change change = [&](Volume& each) {
    if (each.epoch != dump.epoch || each.removed) return false;
    each.holders[each.home] = {Role::archive};
    each.home = site_.peers.self();
    each.holders.erase(each.home);
    each.epoch++;
    return true;
  };
  co_await site_.volumes.update(dump.id, std::move(change));
}

}  // namespace storage
