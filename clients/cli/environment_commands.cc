// env.

#include <algorithm>
#include <ostream>

#include "base/size.h"
#include "clients/api/access.h"
#include "clients/cli/access.h"
#include "docker/root_exceptions.h"

namespace cli {
namespace {

const Words environmentLimits{"containers", "networks", "services", "objects", "data"};

api::Limits limitsOption(const Context& context) {
  api::Limits limits;
  for (const std::string& each : context.values("limit")) {
    const auto [key, text] = splitPair(each);
    if (!std::ranges::contains(environmentLimits, key))
      throw UsageError("--limit takes one of these keys: " + joined(environmentLimits));
    const std::optional<int64_t> number =
        key == "data" ? base::parseByteSize(text) : parseInteger(text);
    if (!number || *number < 0)
      throw UsageError("--limit " + key +
                       (key == "data" ? " must be a size, such as 64MiB"
                                      : " must be a whole number that is not negative"));
    limits[key] = static_cast<uint64_t>(*number);
  }
  return limits;
}

std::string limitsText(api::Limits limits) {
  Words parts;
  parts.reserve(environmentLimits.size());
  for (const std::string& key : environmentLimits) {
    const uint64_t number = limits[key];
    parts.push_back(key + '=');
    parts.back() += key == "data" ? base::byteSizeText(number) : std::to_string(number);
  }
  return joined(parts);
}

void confirmRootExceptions(Context& context) {
  Words exceptions = context.values("allow");
  std::erase_if(exceptions, [](const std::string& each) { return !docker::leadsToRoot(each); });
  if (!exceptions.empty())
    confirm(context,
            "With " + printable(joined(exceptions)) + ", every member of " +
                printable(context.operands[0]) +
                " can become root on a host, and so an admin of all environments. Continue?");
}

int createEnvironment(Context& context) {
  confirmRootExceptions(context);
  const api::NewEnvironment asked{
      {context.values("allow"), limitsOption(context), context.has("require-majority")},
      context.operands[0]};
  const auto created =
      context.client.post<api::Environment>(accessPath("environments"), base::encodeRequest(asked));
  if (printedAsJson(context, created.sent)) return exitSuccess;
  const std::string name = printable(created.name);
  context.out << name << "\n";
  context.err << "To move an empty node into it, run: docker node update --label-add "
              << "io.drover.environment=" << name << " NODE\n";
  return exitSuccess;
}

int updateEnvironment(Context& context) {
  if (context.options.size() == context.options.count("format") + context.options.count("force"))
    throw UsageError("there is nothing to change; give at least one option");
  const bool turnsOn = context.has("require-majority"),
             turnsOff = context.has("no-require-majority");
  if (turnsOn && turnsOff)
    throw UsageError("--require-majority and --no-require-majority exclude each other");
  confirmRootExceptions(context);
  api::EnvironmentUpdate asked{{context.values("allow"), limitsOption(context), {}},
                               context.values("disallow"),
                               context.has("forget-members")};
  if (turnsOn || turnsOff) asked.requiresMajority = turnsOn;
  const rapidjson::Document updated = context.client.post(
      accessPath("environments", context.operands[0]) + "/update", base::encodeRequest(asked));
  if (!printedAsJson(context, updated)) context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int listEnvironments(Context& context) {
  const auto all = context.client.get<std::vector<api::Environment>>(accessPath("environments"));
  printList(context, all.items(),
            {{"NAME", &api::Environment::name},
             {"NODES", &api::Environment::nodes},
             {"ALLOWED", &api::Environment::allow},
             {"MAJORITY", [](const api::Environment& each) {
                return each.requiresMajority ? "required" : "";
              }}});
  return exitSuccess;
}

int inspectEnvironment(Context& context) {
  const auto found =
      context.client.get<api::Environment>(accessPath("environments", context.operands[0]));
  printDetails(context, found.sent,
               {{"ID", found.id},
                {"Name", found.name},
                {"Nodes", joined(found.nodes)},
                {"Allowed", joined(found.allow)},
                {"Limits", limitsText(found.limits)},
                {"Requires majority", cellText(found.requiresMajority)},
                {"Has had members", cellText(found.hadMembers)},
                {"Created", dateText(found.createdAt)}});
  return exitSuccess;
}

int removeEnvironments(Context& context) {
  return removeNamed(context, "environments", "All roles and credentials there are revoked.");
}

}  // namespace

Commands environmentCommands() {
  constexpr Option allow{"--allow", "EXCEPTION",
                         "Allow non-admins more, such as gpus or bind=/srv:ro", true};
  constexpr Option limit{
      "--limit", "KEY=VALUE",
      "Limit containers, networks, services, objects or data (such as data=64MiB)", true};
  constexpr Option majority{"--require-majority", "",
                            "Refuse requests on a node that is cut off from the majority"};
  return {
      {"env create",
       "NAME",
       "Create an environment",
       {allow, forceOption, formatOption, limit, majority},
       createEnvironment},
      {"env update",
       "ENV",
       "Change an environment's exceptions and limits",
       {allow,
        {"--disallow", "EXCEPTION", "Remove an exception", true},
        forceOption,
        {"--forget-members", "", "Trust the tags and route labels that former members have left"},
        formatOption,
        limit,
        {"--no-require-majority", "", "Undo --require-majority"},
        majority},
       updateEnvironment},
      {"env ls", "", "List environments", listOptions(), listEnvironments},
      {"env inspect",
       "ENV",
       "Show an environment's nodes, exceptions and limits",
       {formatOption},
       inspectEnvironment},
      {"env rm", "ENV...", "Remove empty environments", {forceOption}, removeEnvironments}};
}

}  // namespace cli
