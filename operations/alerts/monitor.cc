#include "operations/alerts/monitor.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "operations/alerts/stored.h"

namespace alerts {

Monitor::Monitor(Deps deps)
    : deps_(std::move(deps)),
      controller_(
          deps_, {.name = "alerts", .delay = base::milliseconds(500), .resync = seconds(10)},
          [this] { return reconcile(); }, [this] { timers_ = {}; }) {
  for (std::string_view prefix : {rulesKind.prefix, silencesKind.prefix})
    deps_.feed.onObject(prefix, [this](const std::string&) { controller_.wake(); });
  // A write that has timed out may still be stored later, so the stored state decides what is sent.
  for (std::string_view prefix : {ledgerKind.prefix, outageKind.prefix})
    deps_.feed.onObject(prefix, [this](const std::string&) { sendNotifications(); });
}

base::Task<> Monitor::reconcile() {
  const base::Time now = deps_.loop.now();
  const Rules rules = currentRules(deps_.store);
  const Facts facts = deps_.observe(rules);
  if (!std::exchange(hadQuorum_, facts.hasQuorum) && facts.hasQuorum) regainedQuorumAt_ = now;
  const base::Time settledAt =
      std::max(deps_.leadership.enteredAt(), regainedQuorumAt_) + settlingTime;
  if (now < settledAt) {
    timers_ = {};
    controller_.wakeAt(settledAt);
    co_return;
  }

  LedgerChange change;
  change.now = facts.now;
  change.silences = currentSilences(deps_.store);
  Evaluation evaluation =
      evaluate(rules, change.silences, facts, currentAlerts(deps_.store), timers_, now);
  timers_ = std::move(evaluation.timers);
  change.decisions = std::move(evaluation.decisions);
  controller_.wakeAt(evaluation.nextAt);

  const std::map<std::string, Alerts> outages = deps_.store.list(outageKind);
  if (facts.hasQuorum && facts.isLeader) {
    for (const auto& [id, alerts] : outages)
      change.outages.insert(change.outages.end(), alerts.begin(), alerts.end());
  }
  if (change.decisions.empty() && change.outages.empty()) co_return;
  // Another node on this side of the partition has reported the outage.
  if (!facts.hasQuorum && !outages.empty()) co_return;

  if (sender_.empty()) sender_ = catalog::randomId();
  change.sender = sender_;
  base::Task<> write =
      facts.hasQuorum ? updateLedger(std::move(change)) : storeOutage(std::move(change));
  const base::Status written = co_await base::statusOf(std::move(write));
  if (!written.ok()) deps_.log.warn("cannot store alerts; will retry", {{"reason", written.why()}});
}

base::Task<> Monitor::updateLedger(LedgerChange change) {
  auto apply = [&change](std::optional<Alerts>& ledger) {
    if (!ledger) ledger.emplace();
    return applyChange(*ledger, change);
  };
  co_await deps_.store.update(ledgerKind, "", apply, catalog::Wait::quorum);
  for (const Alert& outage : change.outages)
    co_await deps_.store.erase(outageKind, outage.id, catalog::Wait::quorum);
}

base::Task<> Monitor::storeOutage(LedgerChange change) {
  Alerts outage;
  applyChange(outage, change);
  co_await deps_.store.create(outageKind, outage.front().id, outage, catalog::Wait::quorum);
}

void Monitor::sendNotifications() {
  if (sender_.empty()) return;
  for (const hooks::Event& event : outbox_.takeNew(currentAlerts(deps_.store), sender_)) {
    deps_.log.info("alert changed",
                   {{"event", event.name}, {"rule", event.rule}, {"object", event.object}});
    deps_.notify(event);
  }
}

}  // namespace alerts
