#pragma once

// The settings of hooks (base/setting.h).

#include <vector>

#include "base/setting.h"
#include "workloads/hooks/hook.h"

namespace hooks {

struct HookSettings {
  std::vector<Hook> hooks;

  bool operator==(const HookSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(
        base::SettingKey{
            .name = "hooks",
            .help = "URLs to post to and programs to run on events, such as a container that dies "
                    "or becomes unhealthy, a node that goes down or recovers, or a nearly full "
                    "disk. Test them with \"docker drover notify test\".",
            .empty = "none"},
        &HookSettings::hooks);
  }
};

}  // namespace hooks
