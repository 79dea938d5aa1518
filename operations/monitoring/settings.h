#pragma once

// The settings of the monitoring history (base/setting.h).

#include <cstddef>
#include <cstdint>

#include "base/setting.h"

namespace monitoring {

struct HistorySettings {
  bool history = true;
  std::size_t historyMaxBytes = std::size_t{256} << 20;

  bool operator==(const HistorySettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "history",
                           .help = "Whether this node keeps 30 days of resource usage and 7 days "
                                   "of events in history.db in the state directory. Current usage "
                                   "is sampled in either case."},
          &HistorySettings::history);
    visit(base::SettingKey{.name = "history_max_bytes",
                           .help = "Maximum size of history.db. The oldest data is deleted first.",
                           .min = std::int64_t{1} << 20,
                           .max = std::int64_t{64} << 30},
          &HistorySettings::historyMaxBytes);
  }
};

}  // namespace monitoring
