// env.

#include <algorithm>
#include <ostream>

#include "base/size.h"
#include "clients/cli/access.h"
#include "docker/root_exceptions.h"

namespace cli {
namespace {

const Words environmentLimits{"containers", "networks", "services", "objects", "data"};

void writeLimits(const Context& context, base::JsonWriter& json) {
  std::map<std::string, uint64_t> limits;
  for (const std::string& each : context.values("limit")) {
    const auto [key, text] = splitPair(each);
    if (std::ranges::count(environmentLimits, key) == 0)
      throw UsageError("--limit takes one of these keys: " + joined(environmentLimits));
    const std::optional<int64_t> number =
        key == "data" ? base::parseByteSize(text) : parseInteger(text);
    if (!number || *number < 0)
      throw UsageError("--limit " + key +
                       (key == "data" ? " must be a size, such as 64MiB"
                                      : " must be a whole number that is not negative"));
    limits[key] = static_cast<uint64_t>(*number);
  }
  json.object("Limits");
  for (const auto& [key, number] : limits) json.member(key, number);
  json.endObject();
}

std::string limitsText(const Json& environment) {
  Words parts;
  parts.reserve(environmentLimits.size());
  for (const std::string& key : environmentLimits) {
    const uint64_t number = base::number(base::child(environment, "Limits"), key.c_str());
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
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]).members("Allow", context.values("allow"));
  writeLimits(context, json);
  json.member("RequireMajority", context.has("require-majority")).endObject();
  const rapidjson::Document created = context.client.post(accessPath("environments"), json.text());
  if (printedAsJson(context, created)) return exitSuccess;
  const std::string name = printable(textOf(created, "Name"));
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
  base::JsonWriter json;
  json.object().members("Allow", context.values("allow"));
  json.members("Disallow", context.values("disallow"));
  writeLimits(context, json);
  if (turnsOn || turnsOff) json.member("RequireMajority", turnsOn);
  if (context.has("forget-members")) json.member("ForgetMembers", true);
  const rapidjson::Document updated = context.client.post(
      accessPath("environments", context.operands[0]) + "/update", json.endObject().text());
  if (!printedAsJson(context, updated)) context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int listEnvironments(Context& context) {
  const rapidjson::Document all = context.client.get(accessPath("environments"));
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"NODES", field("Nodes")},
             {"ALLOWED", field("Allow")},
             {"MAJORITY", [](const Json& each) {
                return base::isTrue(each, "RequireMajority") ? "required" : "";
              }}});
  return exitSuccess;
}

int inspectEnvironment(Context& context) {
  printDetails(context, context.client.get(accessPath("environments", context.operands[0])),
               {{"ID", field("ID")},
                {"Name", field("Name")},
                {"Nodes", field("Nodes")},
                {"Allowed", field("Allow")},
                {"Limits", limitsText},
                {"Requires majority", yesNoField("RequireMajority")},
                {"Has had members", yesNoField("HadMembers")},
                {"Created", dateField("CreatedAt")}});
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
