#pragma once

#include <string_view>

namespace replication {

// The error of a job that stops for lack of space contains these words. They reach droverd in the
// worker's output and are stored in a volume's status, so they are part of both formats.
inline constexpr std::string_view diskFullError = "the disk is nearly full";

}  // namespace replication
