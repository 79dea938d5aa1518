#include "ingress/health/health_events.h"

#include "base/wall_clock.h"
#include "cluster/catalog/recovery_step.h"
#include "ingress/health/shown_health.h"

namespace health {
namespace {

// As many as an engine.
constexpr size_t maxRemembered = 256;

}  // namespace

void HealthEvents::follow(catalog::RecordFeed& feed) {
  feed.on(catalog::containerKind, {[this](const auto& record) { learn(record.name); },
                                   [this](const cluster::NodeId&, const std::string& container) {
                                     health_.erase(container);
                                   }});
  feed.on(catalog::recoveryKind, {[this](const auto& record) {
            const catalog::RecoveryStep& step = record.value;
            if (const catalog::ContainerIndex::Entry* entry = index_.find(step.container).entry)
              add({++number_, step.at, *entry, "recovery: " + step.action, step.reason});
          }});
  feed.onMembership({[this](const cluster::Endpoint&) { enteredAt_ = base::unixTime(); },
                     [this] { health_.clear(); }});
}

// One that was there before us has not changed. Of another one the first record may come when it is
// healthy already.
void HealthEvents::learn(const std::string& container) {
  const catalog::ContainerIndex::Entry* entry = index_.find(container).entry;
  if (!entry || !isCheckedByNodes(entry->second.labels)) return;
  const std::string& health = entry->second.health;
  auto [known, isNew] = health_.emplace(container, health);
  bool isKnown = isNew ? entry->second.created < enteredAt_ : known->second == health;
  if (isKnown) return;
  known->second = health;
  if (health != "healthy" && health != "unhealthy") return;
  add({++number_,
       static_cast<uint64_t>(base::wallTime().count()),
       *entry,
       "health_status: " + health,
       {}});
}

void HealthEvents::add(Change change) {
  changes_.push_back(std::move(change));
  if (changes_.size() > maxRemembered) changes_.pop_front();
  changed_.fire();
}

}  // namespace health
