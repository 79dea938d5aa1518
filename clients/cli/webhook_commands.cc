// webhook.

#include <ostream>

#include "clients/api/webhooks.h"
#include "clients/cli/access.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

constexpr const char* webhookRoute = "/drover/webhooks";

// The API takes a whole ID, but the table shows its start.
std::string webhookPath(Client& client, const std::string& prefix) {
  const auto id = idStartingWith(client.get<std::vector<api::Webhook>>(webhookRoute), prefix);
  if (!id) throw std::runtime_error("no such webhook: " + prefix);
  return webhookRoute + ("/" + *id);
}

int createWebhook(Context& context) {
  api::NewWebhook asked;
  asked.action = context.operands[0];
  std::string& object = asked.action == "sync"         ? asked.stack
                        : asked.action == "scale-pool" ? asked.pool
                                                       : asked.service;
  if (context.operands.size() > 1) object = context.operands[1];
  asked.by = givenNumber(context, "by");
  asked.min = givenNumber(context, "min");
  asked.max = givenNumber(context, "max");
  const auto created =
      context.client.post<api::WebhookToken>(webhookRoute, base::encodeRequest(asked));
  if (printedAsJson(context, created.sent)) return exitSuccess;
  context.out << created.token << "\n";
  context.err << "Created webhook " << created.id.substr(0, 12)
              << ". Keep the token above; it is not shown again.\n";
  return exitSuccess;
}

int listWebhooks(Context& context) {
  const auto all = context.client.get<std::vector<api::Webhook>>(webhookRoute);
  printList(context, all.items(),
            {{"ID", &api::Webhook::id},
             {"ACTION", &api::Webhook::action},
             {"SERVICE", &api::Webhook::service},
             {"STACK", &api::Webhook::stack},
             {"POOL", &api::Webhook::pool},
             {"BY", &api::Webhook::by},
             {"MIN", &api::Webhook::min},
             {"MAX", &api::Webhook::max}});
  return exitSuccess;
}

int runWebhook(Context& context) {
  const api::WebhookCall call{givenCount(context, "replicas"), givenCount(context, "size")};
  const auto done = context.client.post<api::WebhookResult>(
      webhookPath(context.client, context.operands[0]), base::encodeRequest(call));
  if (printedAsJson(context, done.sent)) return exitSuccess;
  for (const std::string& each : done.services.value_or(Words()))
    context.out << printable(each)
                << (done.replicas ? " scaled to " + cellText(done.replicas) : " updated") << "\n";
  if (done.stack) {
    context.out << printable(cellText(done.stack)) << " is being synced\n";
  } else if (done.pool) {
    context.out << printable(cellText(done.pool)) << " scaled to " << cellText(done.size) << "\n";
  } else if (!done.services || done.services->empty()) {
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
