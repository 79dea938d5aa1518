#include "operations/alerts/ledger.h"

#include <algorithm>
#include <tuple>

namespace alerts {
namespace {

// For so many seconds the end of an alert is repeated, as Prometheus does.
constexpr int64_t resolvedRepeatTime = 15 * 60;

// Firing alerts come first, and the latest first among both kinds.
void sortForReading(Alerts& alerts) {
  std::ranges::stable_sort(alerts, std::greater(), [](const Alert& each) {
    return std::tuple(each.isFiring(), each.resolved, each.since);
  });
}

// A hook that has heard of an alert also hears of its end, even during a silence.
void markResolved(Alert& alert, const LedgerChange& change) {
  alert.resolved = std::max({change.now, alert.since, int64_t{1}});
  if (!alert.sender.empty()) alert.sender = change.sender;
}

hooks::Event eventOf(const Alert& alert) {
  hooks::Event event{alert.isFiring() ? "alert-firing" : "alert-resolved",
                     (alert.isFiring() ? "" : "Resolved: ") + alert.message, alert.subject.node};
  event.time = alert.isFiring() ? alert.since : alert.resolved;
  event.since = alert.since;
  event.alert = alert.id;
  event.rule = alert.subject.rule;
  event.object = alert.subject.object;
  event.isOptIn = repeatsAnEvent(alert.subject.rule);
  return event;
}

}  // namespace

bool applyChange(Alerts& ledger, const LedgerChange& change) {
  const Alerts before = ledger;
  std::set<Subject> firing;
  for (Alert& alert : ledger) {
    if (!alert.isFiring()) continue;
    if (change.decisions.release.contains(alert.id) && alert.sender.empty())
      alert.sender = change.sender;
    if (change.decisions.resolve.contains(alert.id)) markResolved(alert, change);
    if (alert.isFiring()) firing.insert(alert.subject);
  }
  for (Alert alert : change.decisions.fire) {
    if (firing.size() >= maxFiringAlerts || !firing.insert(alert.subject).second) continue;
    if (!isSilenced(alert.subject, change.silences)) alert.sender = change.sender;
    ledger.push_back(std::move(alert));
  }
  for (const Alert& outage : change.outages) {
    if (!std::ranges::contains(ledger, outage.id, &Alert::id))
      markResolved(ledger.emplace_back(outage), change);
  }
  if (ledger == before) return false;
  sortForReading(ledger);
  ledger.resize(std::min(ledger.size(), firing.size() + maxResolvedAlerts));
  return true;
}

std::vector<hooks::Event> Outbox::takeNew(const Alerts& alerts, const std::string& sender) {
  std::vector<hooks::Event> events;
  std::set<std::pair<std::string, bool>> present;
  for (const Alert& alert : alerts) {
    if (sender.empty() || alert.sender != sender) continue;
    const auto [state, isFirst] = present.emplace(alert.id, alert.isFiring());
    if (isFirst && !sent_.contains(*state)) events.push_back(eventOf(alert));
  }
  sent_ = std::move(present);
  return events;
}

std::vector<hooks::Event> eventsToRepeat(Alerts alerts, bool hasQuorum, int64_t now) {
  sortForReading(alerts);
  std::vector<hooks::Event> events;
  std::set<Subject> repeated;
  for (const Alert& alert : alerts) {
    const Subject& subject = alert.subject;
    // The other side of a partition may have changed all other alerts.
    if (!hasQuorum && subject.rule != "quorum-lost") continue;
    if (!alert.isFiring() && alert.resolved + resolvedRepeatTime < now) continue;
    // The end of an earlier alert would resolve the present one of the same subject.
    if (alert.sender.empty() || !repeated.insert(subject).second) continue;
    events.push_back(eventOf(alert));
    if (!alert.isFiring()) continue;
    events.back().time = now;
    // Hooks may receive these incidents as plain events instead, which expire unless repeated.
    if (subject.rule == "node-down") events.push_back({"node-down", alert.message, subject.node});
    if (subject.rule == "disk") events.push_back({"disk-full", alert.message, subject.node});
  }
  return events;
}

api::AlertList shownAlerts(Alerts alerts, const Silences& silences,
                           const std::set<std::string>& downNodes) {
  sortForReading(alerts);
  api::AlertList list{{}, {downNodes.begin(), downNodes.end()}};
  for (const Alert& each : alerts) {
    if (each.isFiring() && isSuppressed(each.subject, downNodes)) continue;
    list.alerts.push_back({.id = each.id,
                           .rule = each.subject.rule,
                           .object = each.subject.object,
                           .node = each.subject.node,
                           .state = each.isFiring() ? "firing" : "resolved",
                           .message = each.message,
                           .since = each.since,
                           .resolved = each.resolved,
                           .isSilenced = each.isFiring() && isSilenced(each.subject, silences)});
  }
  return list;
}

}  // namespace alerts
