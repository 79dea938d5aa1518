#pragma once

// The settings of all modules. Each group is declared beside the code that uses it.

#include "apps/settings.h"
#include "audit/settings.h"
#include "auth/settings.h"
#include "base/setting.h"
#include "dns/settings.h"
#include "hooks/settings.h"
#include "ingress/routing/settings.h"
#include "monitoring/settings.h"
#include "orchestrator/model/healing_settings.h"
#include "orchestrator/move/rebalance_settings.h"
#include "overlay/model/settings.h"
#include "providers/settings.h"
#include "scheduler/placement_settings.h"
#include "storage/model/settings.h"

namespace proxy {

using ModuleSettings =
    base::SettingGroups<scheduler::PlacementSettings, orchestrator::RebalanceSettings,
                        orchestrator::HealingSettings, hooks::HookSettings,
                        overlay::NetworkSettings, dns::NameSettings, ingress::BalanceSettings,
                        storage::StorageSettings, monitoring::HistorySettings, apps::StackSettings,
                        auth::AccessSettings, audit::AuditSettings, providers::ProviderSettings>;

}  // namespace proxy
