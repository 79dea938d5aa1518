#pragma once

// What the commands that deploy a stack share: their options, the plan and the progress.

#include <initializer_list>
#include <string>
#include <vector>

#include "clients/cli/output.h"

namespace cli {

// Returns "/drover/stacks/NAME".
std::string stackPath(const std::string& stack);

// Return the options that followPlan() and deploy() honor, and `more`.
std::vector<Option> planOptions(std::initializer_list<Option> more = {});
std::vector<Option> deployOptions(std::initializer_list<Option> more = {});

// Sends a deploy request, prints its plan, and follows it unless --detach or --dry-run was given.
// `source` is a JSON object with the members that say what to deploy, such as Template and
// Variables. Returns the exit status.
int deploy(Context& context, const std::string& stack, const std::string& source);
// The same for any route that returns a plan.
int requestPlan(Context& context, const std::string& target, const std::string& source);

// Prints the plan in a response, and follows its revision likewise.
int followPlan(Context& context, const Json& plan);
// Prints a list of changes, such as the member Changes of a plan.
void printChanges(Context& context, std::span<const Json> changes);

}  // namespace cli
