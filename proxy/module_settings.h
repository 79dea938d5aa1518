#pragma once

// The settings of all modules. Each group is declared beside the code that uses it.

#include "access/audit/settings.h"
#include "access/auth/settings.h"
#include "base/setting.h"
#include "dns/settings.h"
#include "ingress/routing/settings.h"
#include "operations/cleanup/settings.h"
#include "operations/logs/settings.h"
#include "operations/monitoring/settings.h"
#include "operations/providers/settings.h"
#include "overlay/model/settings.h"
#include "storage/model/settings.h"
#include "workloads/apps/settings.h"
#include "workloads/hooks/settings.h"
#include "workloads/orchestrator/model/healing_settings.h"
#include "workloads/orchestrator/move/rebalance_settings.h"
#include "workloads/scheduler/placement_settings.h"

namespace proxy {

using ModuleSettings =
    base::SettingGroups<scheduler::PlacementSettings, orchestrator::RebalanceSettings,
                        orchestrator::HealingSettings, hooks::HookSettings,
                        overlay::NetworkSettings, dns::NameSettings, ingress::BalanceSettings,
                        storage::StorageSettings, monitoring::HistorySettings, apps::StackSettings,
                        auth::AccessSettings, audit::AuditSettings, providers::ProviderSettings,
                        cleanup::CleanupSettings, logs::KeptLogSettings>;

}  // namespace proxy
