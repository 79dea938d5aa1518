// webhook.

#include <ostream>

#include "clients/cli/output.h"

namespace cli {
namespace {

constexpr const char* webhookRoute = "/drover/webhooks";

// The API takes a whole ID, but the table shows its start.
std::string webhookPath(Client& client, const std::string& prefix) {
  const rapidjson::Document all = client.get(webhookRoute);
  Words matches;
  for (const Json& each : base::elements(all)) {
    if (!prefix.empty() && base::text(each, "ID").starts_with(prefix))
      matches.push_back(textOf(each, "ID"));
  }
  if (matches.empty()) throw std::runtime_error("no such webhook: " + prefix);
  if (matches.size() > 1)
    throw std::runtime_error("webhook " + prefix + " is ambiguous; use more of its ID");
  return webhookRoute + ("/" + matches.front());
}

int createWebhook(Context& context) {
  base::JsonWriter json;
  const std::string& action = context.operands[0];
  json.object().member("Action", action);
  if (context.operands.size() > 1)
    json.member(action == "sync"         ? "Stack"
                : action == "scale-pool" ? "Pool"
                                         : "Service",
                context.operands[1]);
  for (const auto& [option, member] : {std::pair{"by", "By"}, {"min", "Min"}, {"max", "Max"}}) {
    if (context.has(option)) json.member(member, numberOption(context, option, 0));
  }
  const rapidjson::Document created = context.client.post(webhookRoute, json.endObject().text());
  if (printedAsJson(context, created)) return exitSuccess;
  context.out << textOf(created, "Token") << "\n";
  context.err << "Created webhook " << textOf(created, "ID").substr(0, 12)
              << ". Keep the token above; it is not shown again.\n";
  return exitSuccess;
}

int listWebhooks(Context& context) {
  const rapidjson::Document all = context.client.get(webhookRoute);
  printList(context, base::elements(all),
            {{"ID", field("ID")},
             {"ACTION", field("Action")},
             {"SERVICE", field("Service")},
             {"STACK", field("Stack")},
             {"POOL", field("Pool")},
             {"BY", field("By")},
             {"MIN", field("Min")},
             {"MAX", field("Max")}});
  return exitSuccess;
}

int runWebhook(Context& context) {
  base::JsonWriter json;
  json.object();
  for (const auto& [option, member] : {std::pair{"replicas", "Replicas"}, {"size", "Size"}}) {
    if (context.has(option)) json.member(member, numberOption(context, option, 0));
  }
  const rapidjson::Document done = context.client.post(
      webhookPath(context.client, context.operands[0]), json.endObject().text());
  if (printedAsJson(context, done)) return exitSuccess;
  for (const std::string& each : base::texts(done, "Services"))
    context.out << printable(each)
                << (base::member(done, "Replicas") ? " scaled to " + textOf(done, "Replicas")
                                                   : " updated")
                << "\n";
  if (base::member(done, "Stack")) {
    context.out << printable(textOf(done, "Stack")) << " is being synced\n";
  } else if (base::member(done, "Pool")) {
    context.out << printable(textOf(done, "Pool")) << " scaled to " << textOf(done, "Size") << "\n";
  } else if (base::elements(done, "Services").empty()) {
    context.err << "No service changed.\n";
  }
  return exitSuccess;
}

int removeWebhooks(Context& context) {
  confirm(context,
          "Remove " + joined(context.operands) + "? Programs that use the token will fail.");
  for (const std::string& each : context.operands) {
    context.client.call({"DELETE", webhookPath(context.client, each)});
    context.out << each << "\n";
  }
  return exitSuccess;
}

}  // namespace

Commands webhookCommands() {
  return {{"webhook create",
           "scale|scale-pool|update|sync [SERVICE|POOL|STACK]",
           "Create a webhook, and print its token",
           {{"--by", "NUMBER",
             "Tasks or hosts to add, or to remove if negative; without it, the caller sends the "
             "number"},
            formatOption,
            {"--max", "NUMBER", "Maximum number of tasks or hosts"},
            {"--min", "NUMBER", "Minimum number of tasks (default 1) or hosts (default 0)"}},
           createWebhook},
          {"webhook ls", "", "List webhooks", listOptions(), listWebhooks},
          {"webhook run",
           "WEBHOOK",
           "Run a webhook",
           {formatOption,
            {"--replicas", "NUMBER", "Number of tasks, for a scale webhook without --by"},
            {"--size", "NUMBER", "Number of hosts, for a scale-pool webhook without --by"}},
           runWebhook},
          {"webhook rm", "WEBHOOK...", "Remove webhooks", {forceOption}, removeWebhooks}};
}

}  // namespace cli
