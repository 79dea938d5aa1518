#pragma once

// What the commands for the routes below /drover/access/ share.

#include <string>

#include "clients/api/access.h"
#include "clients/cli/output.h"

namespace cli {

inline constexpr Option environmentOption{"--env", "ENV",
                                          "Environment (default: that of the Docker context)"};
inline constexpr Option environmentFilterOption{"--env", "ENV", "Show only this environment"};

// Returns /drover/access/KIND, or /drover/access/KIND/NAME. Throws UsageError for an empty name.
std::string accessPath(const std::string& kind);
std::string accessPath(const std::string& kind, const std::string& name);

// Sends all further requests to the environment of --env, if that was given.
void useEnvironment(Context& context);
// The same, and returns the name of the environment that requests go to.
std::string chosenEnvironment(Context& context);
// Returns the path that lists the objects in the environment of --env, or else all that the caller
// may see.
std::string listPath(Context& context, const std::string& kind);

// Returns the value of an option. Throws UsageError if it is missing.
std::string requiredOption(const Context& context, const std::string& name);
// Returns the ID that starts with `prefix`, because tables show only the start of an ID. Returns
// nothing if there is none, and throws if there are several.
template <class T>
std::optional<std::string> idStartingWith(const std::vector<T>& list, const std::string& prefix) {
  std::optional<std::string> found;
  for (const T& each : list) {
    if (prefix.empty() || !each.id.starts_with(prefix)) continue;
    if (found) throw std::runtime_error(prefix + " is ambiguous; use more of the ID");
    found = each.id;
  }
  return found;
}

// Returns a time in RFC 3339 as a date, or an empty string.
std::string dateText(const std::optional<std::string>& time);
// Returns a function for a Column that shows this member likewise.
auto dateField(auto member) {
  return [member](const auto& item) { return dateText(item.*member); };
}
// Returns roles as "dev=owner, prod=viewer".
std::string rolesText(const std::vector<api::RoleInEnvironment>& roles);

// Names the nodes that a revocation did not reach, and returns the exit status.
int reportUnreachable(Context& context, const api::Revocation& response);
// Sends the request for each operand, and prints the operand. As in Docker, a failure is reported
// and does not stop the others. Returns the exit status.
int revokeEach(Context& context, const std::function<Request(const std::string&)>& requestFor);
// Asks for confirmation, and removes the objects that the operands name.
int removeNamed(Context& context, const std::string& kind, const std::string& consequence);

}  // namespace cli
