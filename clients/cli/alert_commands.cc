// alert and notify.

#include <algorithm>
#include <ostream>

#include "base/duration.h"
#include "base/wall_clock.h"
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
  const rapidjson::Document report = context.client.get("/drover/alerts");
  const std::span<const Json> all = base::elements(report, "Alerts");
  const auto firing = static_cast<size_t>(std::ranges::count_if(
      all, [](const Json& each) { return textOf(each, "State") == "firing"; }));
  auto state = [](const Json& each) {
    return textOf(each, "State") + (base::isTrue(each, "Silenced") ? " (silenced)" : "");
  };
  auto since = [](const Json& each) {
    return base::ageOf(base::unixTime() - static_cast<int64_t>(base::number(each, "Since"))) +
           " ago";
  };
  printList(context, context.has("all") ? all : all.first(firing),
            {{"ID", field("ID")},
             {"RULE", field("Rule")},
             {"OBJECT", field("Object")},
             {"NODE", field("Node")},
             {"STATE", state},
             {"SINCE", since},
             {"MESSAGE", field("Message"), 100}});
  const Words unreachable = base::texts(report, "Unreachable");
  if (unreachable.empty()) return exitSuccess;
  printWarnings(context,
                {"the other alerts of these nodes are suppressed, because they are down: " +
                 joined(unreachable)});
  return exitPartial;
}

int addSilence(Context& context) {
  base::JsonWriter json;
  json.object().member("Rule", context.operands[0]).member("For", context.value("for", "1h"));
  if (context.operands.size() > 1) json.member("Object", context.operands[1]);
  const rapidjson::Document added = context.client.post(silencesRoute, json.endObject().text());
  if (!printedAsJson(context, added)) context.out << textOf(added, "ID") << "\n";
  return exitSuccess;
}

int listSilences(Context& context) {
  const rapidjson::Document all = context.client.get(silencesRoute);
  printList(context, base::elements(all),
            {{"ID", field("ID")},
             {"RULE", field("Rule")},
             {"OBJECT", field("Object")},
             {"UNTIL", [](const Json& each) { return dateOf(base::number(each, "Until")); }}});
  return exitSuccess;
}

int removeSilences(Context& context) {
  return deleteEachUnder(context, silencesRoute);
}

int listAlertRules(Context& context) {
  const rapidjson::Document all = context.client.get(alertRulesRoute);
  auto threshold = [](const Json& each) {
    const std::string metric = textOf(each, "Metric");
    return metric.empty() ? "" : metric + " > " + textOf(each, "Above") + "%";
  };
  printList(
      context, base::elements(all),
      {{"NAME", field("Name")},
       {"ENABLED", [](const Json& each) { return base::isTrue(each, "Enabled") ? "yes" : "no"; }},
       {"THRESHOLD", threshold},
       {"FOR", field("For")},
       {"FILTER", field("Filter")},
       {"DESCRIPTION", field("Description"), 80}});
  return exitSuccess;
}

int changeAlertRules(Context& context, const std::string& change) {
  for (const std::string& each : context.operands) {
    context.client.post(alertRulesRoute + ("/" + escaped(each)), change);
    context.out << each << "\n";
  }
  return exitSuccess;
}

int setAlertRule(Context& context) {
  base::JsonWriter json;
  json.object();
  for (const auto& [option, member] :
       {std::pair{"metric", "Metric"}, {"for", "For"}, {"filter", "Filter"}}) {
    if (context.has(option)) json.member(member, context.value(option));
  }
  if (context.has("above")) json.member("Above", numberOption(context, "above", 0));
  return changeAlertRules(context, json.endObject().text());
}

int enableAlertRules(Context& context) {
  return changeAlertRules(context, R"({"Enabled":true})");
}

int disableAlertRules(Context& context) {
  return changeAlertRules(context, R"({"Enabled":false})");
}

int removeAlertRules(Context& context) {
  return deleteEachUnder(context, alertRulesRoute);
}

int addNotificationTarget(Context& context) {
  if (!context.has("url-file")) throw UsageError("--url-file is required");
  std::string url = readTextInput(context.value("url-file"), maxUrlFile);
  url.erase(url.find_last_not_of(" \t\r\n") + 1);
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]).member("URL", url);
  json.member("Format", context.value("type")).members("Events", context.values("event"));
  json.member("From", context.value("from")).members("To", context.values("to"));
  context.client.post(notificationsRoute, json.endObject().text());
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int listNotificationTargets(Context& context) {
  const rapidjson::Document all = context.client.get(notificationsRoute);
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"URL", field("URL")},
             {"TYPE", field("Format")},
             {"EVENTS", field("Events")},
             {"TO", field("To")}});
  return exitSuccess;
}

int removeNotificationTargets(Context& context) {
  confirm(context, "Remove " + joined(context.operands) + "? The URL cannot be shown again.");
  return deleteEachUnder(context, notificationsRoute);
}

int testNotifications(Context& context) {
  context.client.post("/drover/notifications/test");
  context.out << "Every hook accepted the test event.\n";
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
          {"alert rule enable", "RULE...", "Enable rules", {}, enableAlertRules},
          {"alert rule disable",
           "RULE...",
           "Disable rules, and resolve their alerts",
           {},
           disableAlertRules},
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
            {"--type", "TYPE", "Format of the body: json (default), slack, alertmanager or mail"},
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
           "",
           "Send a test event to every notification target and every entry of the setting hooks",
           {},
           testNotifications}};
}

}  // namespace cli
