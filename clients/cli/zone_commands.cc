// docker drover zone.

#include <ostream>

#include "clients/cli/provider_options.h"

namespace cli {
namespace {

constexpr const char* zoneRoute = "/drover/zones";

std::string zonePath(const std::string& name) {
  return zoneRoute + ("/" + escaped(name));
}

std::vector<Option> zoneOptions(std::initializer_list<Option> more) {
  std::vector<Option> options{
      providerOption,
      providerOptOption,
      providerSecretOption,
      {"--private", "", "Also publish private addresses"},
      {"--target", "NAME", "Publish a CNAME to this name instead of the nodes' addresses"},
      {"--ttl", "SECONDS", "Time to live of the records (default 60)"}};
  options.insert(options.end(), more);
  return options;
}

std::string zoneSpec(const Context& context, bool isNew) {
  base::JsonWriter json;
  json.object();
  if (isNew) json.member("Name", context.operands[0]);
  writeProviderOptions(context, json);
  if (context.has("ttl")) json.member("TTL", numberOption(context, "ttl", 0));
  if (context.has("private") || context.has("no-private"))
    json.member("Private", !context.has("no-private"));
  if (context.has("target")) json.member("Target", context.value("target"));
  return json.endObject().text();
}

void printZoneNames(Context& context, const Json& names) {
  const auto records = [](const Json& entry) {
    std::string text;
    for (const Json& each : base::elements(entry, "Records"))
      text += (text.empty() ? "" : "; ") + textOf(each, "Type") + " " + textOf(each, "Values");
    return text;
  };
  printList(context, base::elements(names),
            {{"NAME", field("Name")},
             {"STATE", field("State")},
             {"RECORDS", records},
             {"SOURCES", field("Sources")},
             {"MESSAGE", field("Message"), 200}});
}

int addZone(Context& context) {
  if (context.has("dry-run")) {
    printZoneNames(context, context.client.post(zoneRoute + std::string("?dry-run=1"),
                                                zoneSpec(context, true)));
    return exitSuccess;
  }
  const std::string name = textOf(context.client.post(zoneRoute, zoneSpec(context, true)), "Name");
  context.out << name << "\n";
  waitUntil(context, std::chrono::minutes(5), [&] {
    const rapidjson::Document zone = context.client.get(zonePath(name));
    if (base::text(zone, "State") == "failing") printWarnings(context, {textOf(zone, "Message")});
    return std::string(base::text(zone, "State") == "pending" ? "the zone's first sync" : "");
  });
  return exitSuccess;
}

int listZones(Context& context) {
  const rapidjson::Document all = context.client.get(zoneRoute);
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"PROVIDER", field("Provider")},
             {"STATE", field("State")},
             {"NAMES", field("Names")},
             {"CONFLICTS", field("Conflicts")},
             {"MESSAGE", field("Message"), 200}});
  return exitSuccess;
}

int inspectZone(Context& context) {
  const rapidjson::Document zone = context.client.get(zonePath(context.operands[0]));
  if (printedAsJson(context, zone)) return exitSuccess;
  for (const char* each : {"Name", "ID", "State", "Message", "Provider", "Secret", "TTL", "Target",
                           "Names", "Conflicts"}) {
    if (const std::string text = textOf(zone, each); !text.empty())
      context.out << each << ": " << printable(text) << "\n";
  }
  context.out << "Private: " << (base::isTrue(zone, "Private") ? "yes" : "no") << "\n";
  for (const auto& [key, value] : base::textMap(zone, "Options"))
    context.out << "Option: " << key << "=" << printable(value) << "\n";
  return exitSuccess;
}

int listZoneRecords(Context& context) {
  printZoneNames(context, context.client.get(zonePath(context.operands[0]) + "/records"));
  return exitSuccess;
}

int updateZone(Context& context) {
  context.client.post(zonePath(context.operands[0]) + "/update", zoneSpec(context, false));
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int syncZone(Context& context) {
  context.client.post(zonePath(context.operands[0]) + "/sync");
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int removeZone(Context& context) {
  const std::string& name = context.operands[0];
  const bool purges = context.has("purge");
  confirm(context, "Remove zone " + name +
                       (purges ? " and delete the records that drover created?"
                               : "? Its records stay, but are no longer updated."));
  context.client.call({"DELETE", zonePath(name) + (purges ? "?purge=1" : "")});
  context.out << name << "\n";
  return exitSuccess;
}

}  // namespace

Commands zoneCommands() {
  return {{"zone add", "ZONE", "Publish host names in a DNS zone",
           zoneOptions(
               {{"--dry-run", "", "Show what would be published, and add nothing"}, formatOption}),
           addZone},
          {"zone inspect",
           "ZONE",
           "Show the settings and the state of a zone",
           {formatOption},
           inspectZone},
          {"zone ls", "", "List zones", listOptions(), listZones},
          {"zone providers", "[PROVIDER]", "List DNS providers, or show the options of one",
           listOptions(), [](Context& context) { return showProviders(context, "zone"); }},
          {"zone records", "ZONE", "List the names of a zone", listOptions(), listZoneRecords},
          {"zone rm",
           "ZONE",
           "Remove a zone",
           {forceOption, {"--purge", "", "Also delete the records that drover created"}},
           removeZone},
          {"zone sync", "ZONE", "Check and correct the records of a zone now", {}, syncZone},
          {"zone update", "ZONE", "Change the settings of a zone",
           zoneOptions(
               {{"--no-private", "", "Publish only public addresses"}, providerOptRemoveOption}),
           updateZone}};
}

}  // namespace cli
