#pragma once

// The settings of storage (base/setting.h).

#include <chrono>
#include <string>

#include "base/setting.h"

namespace storage {

struct StorageSettings {
  std::chrono::milliseconds keepRemoved = std::chrono::hours(7 * 24);
  std::chrono::milliseconds keepManual = std::chrono::hours(24);
  int minFree = 10;
  std::string restic;

  bool operator==(const StorageSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "storage_keep_removed",
                           .help = "How long the snapshots of a removed volume are kept.",
                           .min = 0,
                           .max = 365LL * 24 * 3'600'000},
          &StorageSettings::keepRemoved);
    visit(
        base::SettingKey{
            .name = "storage_keep_manual",
            .help = "How long a snapshot or a backup that was taken by hand is kept at least.",
            .min = 0,
            .max = 365LL * 24 * 3'600'000},
        &StorageSettings::keepManual);
    visit(base::SettingKey{.name = "storage_min_free",
                           .help = "Percentage of a disk that syncs, snapshots and restores leave "
                                   "free. They fail instead of using it.",
                           .min = 0,
                           .max = 100},
          &StorageSettings::minFree);
    visit(base::SettingKey{.name = "storage_restic",
                           .help = "The restic program, version 0.17.1 or later.",
                           .empty = "the one in /usr/libexec/drover, /usr/local/libexec/drover or "
                                    "the PATH"},
          &StorageSettings::restic);
  }
};

}  // namespace storage
