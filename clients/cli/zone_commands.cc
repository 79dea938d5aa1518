// docker drover zone.

#include <ostream>

#include "clients/api/providers.h"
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
  api::ZoneSpec spec{
      providerOptions(context), {}, givenText(context, "target"), givenCount(context, "ttl"), {}};
  if (isNew) spec.name = context.operands[0];
  if (context.has("private") || context.has("no-private"))
    spec.isPrivate = !context.has("no-private");
  return base::encodeRequest(spec);
}

void printZoneNames(Context& context, const Request& request) {
  const auto names = context.client.call<std::vector<api::ZoneName>>(request);
  const auto records = [](const api::ZoneName& entry) {
    std::string text;
    for (const api::RecordSet& each : entry.records)
      text += (text.empty() ? "" : "; ") + each.type + " " + cellText(each.values);
    return text;
  };
  printList(context, names.items(),
            {{"NAME", &api::ZoneName::name},
             {"STATE", &api::ZoneName::state},
             {"RECORDS", records},
             {"SOURCES", &api::ZoneName::sources},
             {"MESSAGE", &api::ZoneName::message, 200}});
}

int addZone(Context& context) {
  if (context.has("dry-run")) {
    printZoneNames(context,
                   {"POST", zoneRoute + std::string("?dry-run=1"), zoneSpec(context, true)});
    return exitSuccess;
  }
  const std::string name = context.client.post<api::Zone>(zoneRoute, zoneSpec(context, true)).name;
  context.out << name << "\n";
  waitUntil(context, std::chrono::minutes(5), [&] {
    const auto zone = context.client.get<api::Zone>(zonePath(name));
    if (zone.state == "failing") printWarnings(context, {zone.message});
    return std::string(zone.state == "pending" ? "the zone's first sync" : "");
  });
  return exitSuccess;
}

int listZones(Context& context) {
  const auto all = context.client.get<std::vector<api::Zone>>(zoneRoute);
  printList(context, all.items(),
            {{"NAME", &api::Zone::name},
             {"PROVIDER", &api::Zone::provider},
             {"STATE", &api::Zone::state},
             {"NAMES", &api::Zone::names},
             {"CONFLICTS", &api::Zone::conflicts},
             {"MESSAGE", &api::Zone::message, 200}});
  return exitSuccess;
}

int inspectZone(Context& context) {
  const auto zone = context.client.get<api::Zone>(zonePath(context.operands[0]));
  if (printedAsJson(context, zone.sent)) return exitSuccess;
  const Rows rows{{"Name", zone.name},
                  {"ID", zone.id},
                  {"State", zone.state},
                  {"Message", zone.message},
                  {"Provider", zone.provider},
                  {"Secret", zone.secret},
                  {"TTL", cellText(zone.ttl)},
                  {"Target", zone.target},
                  {"Names", cellText(zone.names)},
                  {"Conflicts", cellText(zone.conflicts)},
                  {"Private", cellText(zone.isPrivate)}};
  for (const Words& row : rows) {
    if (!row[1].empty()) context.out << row[0] << ": " << printable(row[1]) << "\n";
  }
  for (const auto& [key, value] : zone.options)
    context.out << "Option: " << key << "=" << printable(value) << "\n";
  return exitSuccess;
}

int listZoneRecords(Context& context) {
  printZoneNames(context, {"GET", zonePath(context.operands[0]) + "/records"});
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
