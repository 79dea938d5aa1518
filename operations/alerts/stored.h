#pragma once

// Reads this node's copy of the cluster's rules, silences and alerts.

#include "cluster/catalog/object_store.h"
#include "operations/alerts/alert.h"
#include "operations/alerts/rule.h"
#include "operations/alerts/silence.h"

namespace alerts {

// Including the built-in ones.
Rules currentRules(const catalog::ObjectStore& store);
// The unexpired ones.
Silences currentSilences(const catalog::ObjectStore& store);
// The ledger, and the outages that it does not have yet.
Alerts currentAlerts(const catalog::ObjectStore& store);

}  // namespace alerts
