#include "clients/cli/access.h"

#include <algorithm>
#include <ostream>

#include "base/duration.h"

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
  return textOf(context.client.get(accessPath("whoami")), "Environment");
}

rapidjson::Document listInEnvironment(Context& context, const std::string& kind) {
  useEnvironment(context);
  const std::string query =
      context.has("env") ? "?environment=" + escaped(context.value("env")) : "";
  return context.client.get(accessPath(kind) + query);
}

std::string requiredOption(const Context& context, const std::string& name) {
  std::string value = context.value(name);
  if (value.empty())
    throw UsageError("--" + name + (context.has(name) ? " is empty" : " is required"));
  return value;
}

std::optional<std::string> idStartingWith(const Json& list, const std::string& prefix) {
  std::optional<std::string> found;
  for (const Json& each : base::elements(list)) {
    if (prefix.empty() || !base::text(each, "ID").starts_with(prefix)) continue;
    if (found) throw std::runtime_error(prefix + " is ambiguous; use more of the ID");
    found = textOf(each, "ID");
  }
  return found;
}

std::function<std::string(const Json&)> dateField(const char* name) {
  return [name](const Json& item) {
    const std::optional<int64_t> time = base::parseTime(textOf(item, name), 0);
    return time && *time > 0 ? dateOf(static_cast<uint64_t>(*time)) : "";
  };
}

std::function<std::string(const Json&)> yesNoField(const char* name) {
  return [name](const Json& item) { return base::isTrue(item, name) ? "yes" : "no"; };
}

std::string rolesText(const Json& user) {
  if (base::isTrue(user, "Admin")) return "admin";
  Words roles;
  for (const Json& each : base::elements(user, "Roles")) {
    const std::string environment = textOf(each, "Environment");
    roles.push_back((environment.empty() ? "" : environment + '=').append(textOf(each, "Role")));
  }
  return joined(roles);
}

void printDetails(Context& context, const Json& item, const std::vector<Column>& columns) {
  if (printedAsJson(context, item)) return;
  Rows rows;
  for (const Column& each : columns) {
    const std::string text = printable(each.text(item));
    if (!text.empty()) rows.push_back({each.header + ":", text});
  }
  context.out << aligned(rows);
}

int reportUnreachable(Context& context, const Json& response) {
  const std::string nodes = printable(textOf(response, "Unreachable"));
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
      const Response response = context.client.call(requestFor(each));
      context.out << each << "\n";
      status = std::max(status, reportUnreachable(context, base::parseJson(response.body)));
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
