#pragma once

// Remembers which lines of a stack's Compose and .env files were edited in the web UI, so that a
// deploy of older local files does not undo that. Pure.

#include "workloads/apps/model/stack.h"

namespace apps {

// Adds an edit to source.uneditedLines. `unedited` has the earlier text of each changed file.
void recordEdit(const std::string& stack, const docker::Files& unedited, Source& source);

// Returns why `next` would undo an edit of `current`, with the way out, or an empty string.
std::string whyEditIsUndone(const std::string& stack, const Source& current, const Source& next);

}  // namespace apps
