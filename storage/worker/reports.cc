#include "storage/worker/reports.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/json.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "base/wall_clock.h"
#include "storage/model/migrations.h"
#include "storage/model/target.h"

namespace storage {
namespace {

// storage-event/<volume ID>/<action>: the last such event.
constexpr catalog::RecordKind<std::string> storageEventKind{
    "storage-event/", [](const cluster::NodeId&, std::string_view, std::string_view json) {
      return std::optional<std::string>(json);
    }};
// An older event is one that this node only receives because it has started.
constexpr std::chrono::seconds eventIsNewFor(10);

}  // namespace

Reports::Reports(catalog::Context& context, const Directory& volumes, const Peers& peers,
                 base::KeyedLock& locks, hooks::Runner& hooks, services::ServiceEvents& events,
                 std::string directory)
    : context_(context),
      volumes_(volumes),
      peers_(peers),
      locks_(locks),
      hooks_(hooks),
      events_(events),
      directory_(std::move(directory)),
      controller_(
          context,
          {.name = "storage-status", .resync = std::chrono::minutes(5), .wakesOnNodes = false},
          [this] { reconcile(); },
          [this] {
            own_.clear();
            published_.clear();
            targetNames_.clear();
          }) {
  context.feed.on(volumeStatusKind, {[this](const catalog::FedRecord<VolumeStatus>& record) {
                                       published_[record.name][record.owner] = record.value;
                                       for (const std::function<void()>& listener : listeners_)
                                         listener();
                                     },
                                     [this](const cluster::NodeId& owner, const std::string& id) {
                                       published_[id].erase(owner);
                                       if (published_[id].empty()) published_.erase(id);
                                     }});
  context.feed.on(storageEventKind, {[this](const auto& record) { showEvent(record.value); }});
  context.feed.onObject(storedVolumeKind.prefix,
                        [this](const std::string&) { controller_.wake(); });
  context.store.watch(targetKind,
                      [this](const std::string& id, const std::optional<Target>& target) {
                        targetNames_.erase(id);
                        if (target) targetNames_[id] = target->name;
                        controller_.wake();
                      });
}

VolumeStatus Reports::of(const Volume& volume) const {
  std::string target;
  for (const auto& [id, name] : targetNames_) {
    if (name == volume.policy.backupTarget) target = id;
  }
  VolumeStatus status = migratedStatus(newestOf(volume), volume, target);
  if (status.epoch != volume.epoch) status = inEpoch(status, volume.epoch);
  // A home that is down gets no further time for its first backup.
  if (!target.empty() && status.target != target)
    followTarget(status, target, peers_.isUp(volume.home) ? base::unixTime() : 0);
  return status;
}

VolumeStatus Reports::newestOf(const Volume& volume) const {
  const VolumeStatus* newest = own_.contains(volume.id) ? &own_.at(volume.id) : nullptr;
  if (const auto all = published_.find(volume.id); all != published_.end()) {
    for (const auto& [node, status] : all->second) {
      if (!newest || status.epoch > newest->epoch) newest = &status;
    }
  }
  VolumeStatus status = newest ? *newest : VolumeStatus();
  if (!own_.contains(volume.id) && volume.home == peers_.self()) {
    std::ifstream file(directory_ + "/" + volume.id);
    const std::optional<VolumeStatus> saved =
        decodeStatus(std::string(std::istreambuf_iterator<char>(file), {}));
    if (saved && saved->epoch >= status.epoch) {
      status = *saved;
      status.errors = durablePart(*saved).errors;
    }
  }
  return status;
}

void Reports::edit(const std::string& id, const std::function<void(VolumeStatus&)>& change) {
  const Volume* volume = volumes_.find(id);
  if (!volume || volume->home != peers_.self()) return;
  const VolumeStatus before = newestOf(*volume);
  VolumeStatus status = of(*volume);
  change(status);
  if (own_.contains(id) && own_[id] == status) return;
  own_[id] = status;
  // An error can name a file or a target's URL.
  context_.records.put(std::string(volumeStatusKind.prefix) + id, encodeStatus(status), true);
  if (durablePart(before) != durablePart(status)) controller_.spawn(save(id));
}

base::Task<> Reports::save(std::string id) {
  const base::KeyedLock::Guard lock = co_await locks_.acquire("status", id);
  if (!own_.contains(id)) co_return;
  std::function<void()> write = [directory = directory_, id, text = encodeStatus(own_[id])] {
    std::filesystem::create_directories(directory);
    base::writePrivateFile(directory + "/" + id, text);
  };
  co_await base::runOffLoop(context_.loop, std::move(write));
}

void Reports::setError(const std::string& id, const std::string& activity, const std::string& error,
                       const char* hookEvent) {
  bool isFirst = false;
  edit(id, [&](VolumeStatus& status) {
    isFirst = status.errors.erase(activity) == 0 && !error.empty();
    if (!error.empty()) status.errors[activity] = error;
  });
  if (!isFirst) return;
  const std::string& name = volumes_.get(id).name;
  context_.log.warn("storage operation failed",
                    {{"volume", name}, {"operation", activity}, {"reason", error}});
  if (hookEvent) notify(hookEvent, activity + " of volume " + name + " failed: " + error);
}

void Reports::setWarning(const std::string& id, const std::string& activity,
                         const std::string& warning) {
  edit(id, [&](VolumeStatus& status) {
    status.warnings.erase(activity);
    if (!warning.empty()) status.warnings[activity] = warning;
  });
}

void Reports::emit(const Volume& volume, const std::string& action,
                   std::map<std::string, std::string> attributes) {
  context_.log.info("storage operation succeeded",
                    {{"volume", volume.name}, {"operation", action}});
  base::JsonWriter json;
  json.object().member("name", volume.name).member("action", action);
  json.member("at", base::wallTime().count()).members("attributes", attributes).endObject();
  context_.records.put(std::string(storageEventKind.prefix) + volume.id + "/" + action,
                       json.text());
}

void Reports::showEvent(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  const std::chrono::nanoseconds at(base::number(json, "at") & INT64_MAX);
  if (base::wallTime() - eventIsNewFor > at) return;
  events_.add({0, at, "volume", std::string(base::text(json, "action")),
               std::string(base::text(json, "name")), base::textMap(json, "attributes")});
}

void Reports::notify(const char* hookEvent, const std::string& text) {
  hooks_.tell({.name = hookEvent,
               .text = text,
               .node = peers_.nameOf(peers_.self()),
               .time = base::unixTime()});
}

// Publishes the status of this node's volumes, and withdraws that of volumes that have left.
void Reports::reconcile() {
  for (const auto& [id, volume] : volumes_.all()) edit(id, [](VolumeStatus&) {});
  for (auto each = own_.begin(); each != own_.end();) {
    const std::string& id = each->first;
    const Volume* volume = volumes_.find(id);
    const auto all = published_.find(id);
    const bool isSucceeded =
        all != published_.end() && std::ranges::any_of(all->second, [&](const auto& other) {
          return other.second.epoch > each->second.epoch;
        });
    if (volume && !isSucceeded) {
      ++each;
      continue;
    }
    std::error_code missing;
    std::filesystem::remove(directory_ + "/" + id, missing);
    context_.records.erase(std::string(volumeStatusKind.prefix) + id);
    each = own_.erase(each);
  }
  std::vector<std::string> stale;
  context_.records.eachOfOurs(storageEventKind.prefix, [&](const std::string& key, const auto&) {
    const size_t begin = storageEventKind.prefix.size();
    if (!volumes_.find(key.substr(begin, key.rfind('/') - begin))) stale.push_back(key);
  });
  for (const std::string& key : stale) context_.records.erase(key);
}

}  // namespace storage
