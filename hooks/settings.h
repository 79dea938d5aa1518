#pragma once

// The settings of hooks (base/setting.h).

#include <vector>

#include "base/setting.h"
#include "hooks/hook.h"

namespace hooks {

struct HookSettings {
  std::vector<Hook> hooks;

  bool operator==(const HookSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(
        base::SettingKey{
            .name = "hooks",
            .help =
                "URLs to post to, and programs to run, when a container dies or is unhealthy, a "
                "node goes down or comes back, or a disk is nearly full; see docs/design/hooks.md.",
            .empty = "none"},
        &HookSettings::hooks);
  }
};

}  // namespace hooks
