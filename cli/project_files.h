#pragma once

// Reads a Compose project from this machine, for a deploy.

#include "cli/output.h"

namespace cli {

// Writes the members BinaryFiles, ComposeFiles and Environment into the open object. Returns false,
// and writes nothing, if no file was named and the current directory has none.
bool writeLocalProject(Context& context, base::JsonWriter& json);

}  // namespace cli
