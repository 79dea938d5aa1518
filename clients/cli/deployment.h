#pragma once

// What the commands that deploy a stack share: their options, the plan and the progress.

#include <initializer_list>
#include <string>
#include <vector>

#include "clients/api/stacks.h"
#include "clients/cli/output.h"

namespace cli {

// Returns "/drover/stacks/NAME".
std::string stackPath(const std::string& stack);

// Return the options that requestPlan() and deploy() honor, and `more`.
std::vector<Option> planOptions(std::initializer_list<Option> more = {});
std::vector<Option> deployOptions(std::initializer_list<Option> more = {});

// Sends a deploy request, prints its plan, and follows it unless --detach or --dry-run was given.
// `source` says what to deploy. Returns the exit status.
int deploy(Context& context, const std::string& stack, api::Deploy source);
// The same for any route that returns a plan. `build` returns api::Deploy::builtImages.
using BuildImages = std::function<api::TextMap(std::span<const api::PlannedBuild> builds)>;
int requestPlan(Context& context, const std::string& target, api::Deploy source,
                const BuildImages& build = nullptr);

void printChanges(Context& context, std::span<const api::Change> changes);

}  // namespace cli
