#include "operations/alerts/stored.h"

#include <algorithm>

#include "base/wall_clock.h"

namespace alerts {

Rules currentRules(const catalog::ObjectStore& store) {
  return withBuiltIns(store.get(rulesKind).value_or(Rules()));
}

Silences currentSilences(const catalog::ObjectStore& store) {
  return unexpired(store.get(silencesKind).value_or(Silences()), base::unixTime());
}

Alerts currentAlerts(const catalog::ObjectStore& store) {
  Alerts alerts = store.get(ledgerKind).value_or(Alerts());
  for (const auto& [id, outages] : store.list(outageKind)) {
    for (const Alert& each : outages) {
      if (!std::ranges::contains(alerts, each.id, &Alert::id)) alerts.push_back(each);
    }
  }
  return alerts;
}

}  // namespace alerts
