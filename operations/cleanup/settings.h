#pragma once

// The settings of the image cleanup (base/setting.h).

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "base/setting.h"

namespace cleanup {

enum class Mode { managed, all, off };
inline constexpr std::string_view modeNames[] = {"managed", "all", "off"};

struct CleanupSettings {
  Mode cleanupMode = Mode::managed;
  int cleanupAbove = 80;
  std::chrono::milliseconds cleanupUnusedFor = std::chrono::hours(168);
  std::vector<std::string> cleanupKeep;
  std::size_t cleanupBuildCache = 0;

  bool operator==(const CleanupSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "cleanup",
                           .help = "Which unused images this node removes by itself. With managed, "
                                   "those that droverd has pulled, copied or built."},
          &CleanupSettings::cleanupMode);
    visit(base::SettingKey{.name = "cleanup_above",
                           .help = "Percentage of the engine's disk space or inodes at which "
                                   "unused images are removed, until the use is ten points lower.",
                           .min = 1,
                           .max = 100},
          &CleanupSettings::cleanupAbove);
    visit(base::SettingKey{.name = "cleanup_unused_for",
                           .help = "Images that have been unused for this long are removed "
                                   "although the disk has room; 0 disables that.",
                           .max = std::int64_t{1000} * 24 * 3'600'000},
          &CleanupSettings::cleanupUnusedFor);
    visit(base::SettingKey{.name = "cleanup_keep",
                           .help = "Images that the cleanup never removes.",
                           .empty = "none",
                           .takes = "a name or a repository, with * and ?"},
          &CleanupSettings::cleanupKeep);
    visit(base::SettingKey{.name = "cleanup_build_cache",
                           .help = "Size to which the cleanup trims the engine's build cache; 0 "
                                   "leaves the cache to the engine.",
                           .max = std::int64_t{1} << 50},
          &CleanupSettings::cleanupBuildCache);
  }
};

}  // namespace cleanup
