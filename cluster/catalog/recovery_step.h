#pragma once

// What is done about an unhealthy container, and why: a short-lived record of the node that does
// it, recovery/<number>, of which every node makes an event. JSON; pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/record_kind.h"

namespace catalog {

struct RecoveryStep {
  std::string container;  // its id
  std::string action;     // wait, restart, recreate or failed
  std::string reason;
  uint64_t at = 0;  // nanoseconds since 1970

  bool operator==(const RecoveryStep&) const = default;
};

std::string encode(const RecoveryStep& step);
// Nothing for what makes no sense.
std::optional<RecoveryStep> decodeRecoveryStep(std::string_view json);
inline constexpr RecordKind<RecoveryStep> recoveryKind{
    "recovery/", decodeNamed<RecoveryStep, decodeRecoveryStep>};

}  // namespace catalog
