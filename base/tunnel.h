#pragma once

// Two connections joined byte for byte in both directions, half closes included.

#include <string_view>

#include "base/stream.h"
#include "base/task.h"
#include "base/transfer.h"

namespace base {

// Runs until `upstream` has ended and everything it sent is delivered, or either side is gone.
// Ends `client`'s half, but does not close. The streams must outlive it. `inspect` sees what the
// client sends, and `inspectResponse` what it receives.
Task<> tunnel(Stream& exchange, Stream& upstream, Transfer::Inspect inspect = nullptr,
              Transfer::Inspect inspectResponse = nullptr);

}  // namespace base
