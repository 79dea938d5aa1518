#include "clients/cli/access.h"

#include <algorithm>
#include <ostream>

#include "base/duration.h"
#include "clients/api/access.h"

namespace cli {

Commands accessCommands() {
  Commands commands;
  for (auto provide : {userCommands, environmentCommands, memberCommands, credentialCommands,
                       providerCommands, loginCommands})
    std::ranges::move(provide(), std::back_inserter(commands));
  return commands;
}

std::string accessPath(const std::string& kind) {
  return "/drover/access/" + kind;
}

std::string accessPath(const std::string& kind, const std::string& name) {
  if (name.empty()) throw UsageError("a name is empty");
  return accessPath(kind) + "/" + escaped(name);
}

void useEnvironment(Context& context) {
  if (context.has("env"))
    context.client.setHeader("Drover-Environment", requiredOption(context, "env"));
}

std::string chosenEnvironment(Context& context) {
  useEnvironment(context);
  if (context.has("env")) return context.value("env");
  return context.client.get<api::Identity>(accessPath("whoami")).environment;
}

std::string listPath(Context& context, const std::string& kind) {
  useEnvironment(context);
  const std::string query =
      context.has("env") ? "?environment=" + escaped(context.value("env")) : "";
  return accessPath(kind) + query;
}

std::string requiredOption(const Context& context, const std::string& name) {
  std::string value = context.value(name);
  if (value.empty())
    throw UsageError("--" + name + (context.has(name) ? " is empty" : " is required"));
  return value;
}

std::string dateText(const std::optional<std::string>& time) {
  const std::optional<int64_t> seconds = base::parseTime(time.value_or(""), 0);
  return seconds && *seconds > 0 ? dateOf(static_cast<uint64_t>(*seconds)) : "";
}

std::string rolesText(const std::vector<api::RoleInEnvironment>& roles) {
  Words all;
  all.reserve(roles.size());
  for (const auto& [environment, role] : roles)
    all.push_back((environment.empty() ? "" : environment + '=').append(role));
  return joined(all);
}

int reportUnreachable(Context& context, const api::Revocation& response) {
  const std::string nodes = printable(cellText(response.unreachable));
  if (nodes.empty()) return exitSuccess;
  context.err << "The change is stored, but these nodes are unreachable: " << nodes
              << ". They allow the old access until they reconnect, or until you repeat the "
                 "command on them.\n";
  return exitFailure;
}

int revokeEach(Context& context, const std::function<Request(const std::string&)>& requestFor) {
  int status = exitSuccess;
  for (const std::string& each : context.operands) {
    try {
      const auto response = context.client.call<api::Revocation>(requestFor(each));
      context.out << each << "\n";
      status = std::max(status, reportUnreachable(context, response));
    } catch (const ApiError& error) {
      context.err << printable(error.what()) << "\n";
      status = exitFailure;
    }
  }
  return status;
}

int removeNamed(Context& context, const std::string& kind, const std::string& consequence) {
  confirm(context, "Remove " + joined(context.operands) + "? " + consequence);
  return revokeEach(context, [&](const std::string& name) {
    return Request{"DELETE", accessPath(kind, name)};
  });
}

}  // namespace cli
