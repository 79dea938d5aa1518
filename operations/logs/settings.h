#pragma once

// The settings of kept logs (base/setting.h).

#include <chrono>
#include <cstddef>

#include "base/setting.h"

namespace logs {

struct KeptLogSettings {
  std::size_t keptLogsSize = std::size_t{256} << 20;
  std::chrono::milliseconds keptLogsAge = std::chrono::hours(7 * 24);

  bool operator==(const KeptLogSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "kept_logs_size",
                           .help = "Disk space for the compressed logs of removed containers on "
                                   "this node; 0 keeps none.",
                           .max = std::int64_t{1} << 40},
          &KeptLogSettings::keptLogsSize);
    visit(base::SettingKey{.name = "kept_logs_age",
                           .help = "How long the log of a removed container is kept.",
                           .min = 1000,
                           .max = std::int64_t{1000} * 24 * 3'600'000},
          &KeptLogSettings::keptLogsAge);
  }
};

}  // namespace logs
