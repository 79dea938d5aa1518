// alert and notify.

#include <algorithm>
#include <ostream>

#include "base/duration.h"
#include "base/wall_clock.h"
#include "clients/api/alerts.h"
#include "clients/cli/output.h"
#include "clients/cli/process.h"

namespace cli {
namespace {

constexpr const char* alertRulesRoute = "/drover/alerts/rules";
constexpr const char* silencesRoute = "/drover/alerts/silences";
constexpr const char* notificationsRoute = "/drover/notifications";
constexpr size_t maxUrlFile = 4'096;  // bytes

int deleteEachUnder(Context& context, const std::string& route) {
  for (const std::string& each : context.operands) {
    context.client.call({"DELETE", route + "/" + escaped(each)});
    context.out << each << "\n";
  }
  return exitSuccess;
}

int listAlerts(Context& context) {
  const auto report = context.client.get<api::AlertList>("/drover/alerts");
  std::vector<Item<api::Alert>> shown = report.items(report.alerts);
  if (!context.has("all"))
    std::erase_if(shown, [](const auto& each) { return each.value->state != "firing"; });
  auto state = [](const api::Alert& each) {
    return each.state + (each.isSilenced ? " (silenced)" : "");
  };
  auto since = [](const api::Alert& each) {
    return base::ageOf(base::unixTime() - each.since) + " ago";
  };
  printList(context, shown,
            {{"ID", &api::Alert::id},
             {"RULE", &api::Alert::rule},
             {"OBJECT", &api::Alert::object},
             {"NODE", &api::Alert::node},
             {"STATE", state},
             {"SINCE", since},
             {"MESSAGE", &api::Alert::message, 100}});
  if (report.unreachable.empty()) return exitSuccess;
  printWarnings(context,
                {"the other alerts of these nodes are suppressed, because they are down: " +
                 joined(report.unreachable)});
  return exitPartial;
}

int addSilence(Context& context) {
  const api::NewSilence asked{context.operands[0],
                              context.operands.size() > 1 ? context.operands[1] : "",
                              context.value("for", "1h")};
  const auto added = context.client.post<api::Silence>(silencesRoute, base::encodeRequest(asked));
  if (!printedAsJson(context, added.sent)) context.out << added.id << "\n";
  return exitSuccess;
}

int listSilences(Context& context) {
  const auto all = context.client.get<std::vector<api::Silence>>(silencesRoute);
  printList(context, all.items(),
            {{"ID", &api::Silence::id},
             {"RULE", &api::Silence::rule},
             {"OBJECT", &api::Silence::object},
             {"UNTIL", [](const api::Silence& each) { return dateOf(each.until); }}});
  return exitSuccess;
}

int removeSilences(Context& context) {
  return deleteEachUnder(context, silencesRoute);
}

int listAlertRules(Context& context) {
  const auto all = context.client.get<std::vector<api::AlertRule>>(alertRulesRoute);
  auto threshold = [](const api::AlertRule& each) {
    return each.metric.empty() ? "" : each.metric + " > " + cellText(each.above) + "%";
  };
  printList(context, all.items(),
            {{"NAME", &api::AlertRule::name},
             {"ENABLED", &api::AlertRule::isEnabled},
             {"THRESHOLD", threshold},
             {"FOR", &api::AlertRule::duration},
             {"FILTER", &api::AlertRule::filter},
             {"DESCRIPTION", &api::AlertRule::description, 80}});
  return exitSuccess;
}

int changeAlertRules(Context& context, const api::AlertRuleChange& change) {
  for (const std::string& each : context.operands) {
    context.client.post(alertRulesRoute + ("/" + escaped(each)), base::encodeRequest(change));
    context.out << each << "\n";
  }
  return exitSuccess;
}

int setAlertRule(Context& context) {
  api::AlertRuleChange change;
  change.metric = givenText(context, "metric");
  change.duration = givenText(context, "for");
  change.filter = givenText(context, "filter");
  change.above = givenNumber(context, "above");
  return changeAlertRules(context, change);
}

template <bool isEnabled>
int setRulesEnabled(Context& context) {
  api::AlertRuleChange change;
  change.isEnabled = isEnabled;
  return changeAlertRules(context, change);
}

int removeAlertRules(Context& context) {
  return deleteEachUnder(context, alertRulesRoute);
}

int addNotificationTarget(Context& context) {
  if (!context.has("url-file")) throw UsageError("--url-file is required");
  std::string url = readTextInput(context.value("url-file"), maxUrlFile);
  url.erase(url.find_last_not_of(" \t\r\n") + 1);
  const api::NewNotificationTarget target{.name = context.operands[0],
                                          .url = url,
                                          .format = context.value("type"),
                                          .from = context.value("from"),
                                          .events = context.values("event"),
                                          .to = context.values("to")};
  context.client.post(notificationsRoute, base::encodeRequest(target));
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int listNotificationTargets(Context& context) {
  const auto all = context.client.get<std::vector<api::NotificationTarget>>(notificationsRoute);
  printList(context, all.items(),
            {{"NAME", &api::NotificationTarget::name},
             {"URL", &api::NotificationTarget::url},
             {"TYPE", &api::NotificationTarget::format},
             {"EVENTS", &api::NotificationTarget::events},
             {"TO", &api::NotificationTarget::to},
             {"FAILING ON", &api::NotificationTarget::failingOn}});
  return exitSuccess;
}

int removeNotificationTargets(Context& context) {
  confirm(context, "Remove " + joined(context.operands) + "? The URL cannot be shown again.");
  return deleteEachUnder(context, notificationsRoute);
}

int testNotifications(Context& context) {
  const std::string name = context.operands.empty() ? "" : context.operands[0];
  context.client.post("/drover/notifications/test?name=" + escaped(name));
  context.out << (name.empty() ? "Every hook" : name) << " accepted the test event.\n";
  return exitSuccess;
}

}  // namespace

Commands alertCommands() {
  return {{"alert ls", "", "List firing alerts",
           listOptions({{"-a,--all", "", "Also show recently resolved alerts"}}), listAlerts},
          {"alert silence",
           "RULE [OBJECT]",
           "Hold back the notifications of a rule, or of all rules with \"all\"",
           {{"--for", "DURATION", "How long the silence lasts (default 1h)"}, formatOption},
           addSilence},
          {"alert silences", "", "List silences", listOptions(), listSilences},
          {"alert unsilence", "SILENCE...", "End silences", {}, removeSilences},
          {"alert rule ls", "", "List alert rules", listOptions(), listAlertRules},
          {"alert rule set",
           "RULE",
           "Change a rule, or create one with a threshold",
           {{"--above", "PERCENT", "Threshold, from 1 to 99"},
            {"--filter", "KEY=VALUE",
             "What to watch instead of all nodes: node, node.label, container, service, stack or "
             "label"},
            {"--for", "DURATION", "How long the condition must last before the alert fires"},
            {"--metric", "METRIC", "cpu, memory or disk"}},
           setAlertRule},
          {"alert rule enable", "RULE...", "Enable rules", {}, setRulesEnabled<true>},
          {"alert rule disable",
           "RULE...",
           "Disable rules, and resolve their alerts",
           {},
           setRulesEnabled<false>},
          {"alert rule rm",
           "RULE...",
           "Remove custom rules, or reset built-in ones",
           {},
           removeAlertRules},
          {"notify add",
           "NAME",
           "Add a notification target for all nodes",
           {{"--event", "EVENT", "Event to send (default alert-firing and alert-resolved)", true},
            {"--from", "ADDRESS", "Sender of mail"},
            {"--to", "ADDRESS", "Recipient of mail", true},
            {"--type", "TYPE",
             "Format of the body: json (default), slack, discord, telegram, ntfy, alertmanager or "
             "mail"},
            {"--url-file", "FILE",
             "File with the URL to post to or of the mail server, or - for stdin"}},
           addNotificationTarget},
          {"notify ls", "", "List notification targets", listOptions(), listNotificationTargets},
          {"notify rm",
           "NAME...",
           "Remove notification targets",
           {forceOption},
           removeNotificationTargets},
          {"notify test",
           "[NAME]",
           "Send a test event from every node to one target, or from this node to all targets and "
           "hooks",
           {},
           testNotifications}};
}

}  // namespace cli
