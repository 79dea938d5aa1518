#pragma once

// Long operations, which the daemon runs as jobs that outlive the client.

#include <string>

#include "clients/cli/output.h"

namespace cli {

// Returns `more`, followed by the options that runJob() honors.
std::vector<Option> jobOptions(std::initializer_list<Option> more = {});

// Starts a job with a POST and waits for it, unless --detach was given. Prints its progress and
// warnings on stderr, and its result on stdout. Throws if the job fails or cannot be followed.
int runJob(Context& context, std::string target, std::string body = {});

}  // namespace cli
