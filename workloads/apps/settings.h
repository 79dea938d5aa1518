#pragma once

// The settings of stacks (base/setting.h).

#include <chrono>
#include <cstddef>
#include <string>

#include "base/setting.h"

namespace apps {

struct StackSettings {
  std::string composeProgram, buildxProgram;
  std::chrono::milliseconds buildTimeout = std::chrono::minutes(30);
  std::size_t buildMinFree = std::size_t{1} << 30;

  bool operator==(const StackSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "compose_program",
                           .help = "Compose 2.17 or later, which reads the files of `docker drover "
                                   "stack deploy`.",
                           .empty = "the system's Docker CLI plugin"},
          &StackSettings::composeProgram);
    visit(
        base::SettingKey{
            .name = "buildx_program",
            .help = "Buildx 0.19 or later, which builds the images of stacks from Git.",
            .empty = "the one in drover's package, or else the system's Docker CLI plugin"},
        &StackSettings::buildxProgram);
    visit(base::SettingKey{.name = "build_timeout",
                           .help = "How long a build of a stack from Git may run on this node.",
                           .min = 1'000,
                           .max = 24 * 3'600'000},
          &StackSettings::buildTimeout);
    visit(
        base::SettingKey{
            .name = "build_min_free",
            .help = "Free disk space that this node needs to accept a build of a stack from Git.",
            .max = std::int64_t{1} << 50},
        &StackSettings::buildMinFree);
  }
};

}  // namespace apps
