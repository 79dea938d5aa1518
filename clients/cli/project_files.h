#pragma once

// Reads a Compose project from this machine, for a deploy.

#include "clients/cli/output.h"
#include "docker/compose_variables.h"

namespace cli {

// Returns the values of -f or -c. Throws UsageError if both are given, because their order is lost.
Words namedComposeFiles(const Context& context);

// Writes the members BinaryFiles, ComposeFiles, EnvFiles, OuterEnvFile and Environment into the
// open object. `kept` are the variables that the stack has from earlier deploys, which paths may
// use. Returns false, and writes nothing, if no file was named and the current directory has none.
bool writeLocalProject(Context& context, docker::Variables kept, base::JsonWriter& json);

}  // namespace cli
