#pragma once

// Tells one hook of one event: posts it with curl, or runs the hook's program.

#include "base/status.h"
#include "hooks/event.h"
#include "hooks/hook.h"

namespace hooks {

// Blocks, for 10 s at most with a URL and 35 s with a program: for base::offload. Throws nothing.
// The reason of a failure may name the URL's host, but not its path.
base::Status deliver(const Hook& hook, const Event& event);

}  // namespace hooks
