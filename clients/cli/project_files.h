#pragma once

// Reads a Compose project from this machine, for a deploy.

#include <optional>

#include "clients/api/stacks.h"
#include "clients/cli/local_build.h"
#include "clients/cli/output.h"
#include "docker/compose_variables.h"

namespace cli {

// Returns the values of -f or -c. Throws UsageError if both are given, because their order is lost.
Words namedComposeFiles(const Context& context);

// Adds the files, and the variables that they take from the shell, to `deploy`. `kept` are the
// variables that the stack has from earlier deploys, which paths may use. Returns and adds
// nothing, if no file was named and the current directory has none.
std::optional<LocalProject> addLocalProject(Context& context, docker::Variables kept,
                                            api::Deploy& deploy);

}  // namespace cli
