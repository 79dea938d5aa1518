#pragma once

#include "base/setting.h"

namespace monitoring {

struct HistorySettings {
  bool operator==(const HistorySettings&) const = default;

  template <class Visit>
  static void fields(Visit&&) {}
};

}  // namespace monitoring
