#pragma once

// The settings of stacks (base/setting.h).

#include <string>

#include "base/setting.h"

namespace apps {

struct StackSettings {
  std::string composeProgram;

  bool operator==(const StackSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "compose_program",
                           .help = "Compose 2.17 or later, which reads the files of `docker drover "
                                   "stack deploy`.",
                           .empty = "the system's Docker CLI plugin"},
          &StackSettings::composeProgram);
  }
};

}  // namespace apps
