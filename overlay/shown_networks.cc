#include "overlay/shown_networks.h"

#include <algorithm>
#include <optional>

#include "base/json.h"
#include "docker/drawn_address.h"
#include "docker/kept_names.h"
#include "docker/merge_json.h"

namespace overlay {
namespace {

const Network* named(const NetworkDirectory& networks, std::string_view name) {
  const Network* network = networks.find(name);
  return network && network->name == name ? network : nullptr;
}

// Nothing if it is to be left out.
std::optional<std::string> shownEvent(std::string_view line, const NetworkDirectory& networks,
                                      const HostNetworks& hostNetworks) {
  std::string same = std::string(line) + "\n";
  std::optional<docker::JsonObject> event = docker::JsonObject::parse(line);
  if (!event || event->find("Type") != "\"network\"") return same;
  std::optional<docker::JsonObject> actor = docker::JsonObject::parse(event->find("Actor"));
  const rapidjson::Document json = base::parseJson(actor ? actor->find("Attributes") : "");
  std::string_view action = event->find("Action");
  // A single-host network may reuse the name of a removed one before it has a record.
  std::chrono::nanoseconds createdAt{0};
  if (action == "\"create\"")
    createdAt = std::chrono::nanoseconds(base::number(base::parseJson(line), "timeNano"));
  const Network* network = networks.findLately(base::text(json, "name"), createdAt);
  if (!network) return same;
  const std::string_view id = docker::insideQuotes(actor->find("ID")).value_or("");
  const bool isOfPart = !networks.knowsId(id) && !hostNetworks.knows(id);
  if (!isOfPart) return same;
  if (action == "\"create\"" || action == "\"destroy\"" || action == "\"remove\"")
    return std::nullopt;
  actor->set("ID", docker::jsonString(network->id));
  event->set("Actor", actor->text());
  return event->text() + "\n";
}

}  // namespace

std::string shownInspection(std::string inspection, const NetworkDirectory& networks) {
  if (networks.all().empty()) return inspection;
  std::optional<docker::JsonObject> container = docker::JsonObject::parse(inspection);
  std::optional<docker::JsonObject> settings =
      container ? docker::JsonObject::parse(container->find("NetworkSettings")) : std::nullopt;
  std::optional<docker::JsonObject> all =
      settings ? docker::JsonObject::parse(settings->find("Networks")) : std::nullopt;
  if (!all) return inspection;
  bool isAny = false;
  for (const docker::JsonMember& each : all->members()) {
    const Network* network = named(networks, each.name);
    std::string shown = docker::withShownAliases(docker::withoutDrawnAddress(each.value));
    std::optional<docker::JsonObject> endpoint = docker::JsonObject::parse(shown);
    if (!network || !endpoint) continue;
    isAny = true;
    endpoint->set("NetworkID", docker::jsonString(network->id));
    all->set(each.name, endpoint->text());
  }
  if (!isAny) return inspection;
  container->set("HostConfig", docker::withShownNames(
                                   container->find("HostConfig"), settings->find("Networks"),
                                   docker::insideQuotes(container->find("Name")).value_or("")));
  settings->set("Networks", all->text());
  container->set("NetworkSettings", settings->text());
  return container->text();
}

void showNetworkIds(std::string& entry, const NetworkDirectory& networks) {
  // Containers on networks of ours have addresses that they asked for, as far as engines know.
  if (networks.all().empty() || entry.find("\"IPv4Address\"") == entry.npos) return;
  std::optional<docker::JsonObject> container = docker::JsonObject::parse(entry);
  std::optional<docker::JsonObject> settings =
      container ? docker::JsonObject::parse(container->find("NetworkSettings")) : std::nullopt;
  std::optional<docker::JsonObject> all =
      settings ? docker::JsonObject::parse(settings->find("Networks")) : std::nullopt;
  if (!all) return;
  for (const docker::JsonMember& each : all->members()) {
    const Network* network = named(networks, each.name);
    std::optional<docker::JsonObject> endpoint = docker::JsonObject::parse(each.value);
    if (!network || !endpoint) continue;
    std::string_view id = docker::insideQuotes(endpoint->find("NetworkID")).value_or("");
    if (id.size() != network->id.size()) continue;
    std::copy(network->id.begin(), network->id.end(), entry.begin() + (id.data() - entry.data()));
  }
}

std::string shownEvents(std::string lines, const NetworkDirectory& networks,
                        const HostNetworks& hostNetworks) {
  bool mayHave = lines.find("\"Type\":\"network\"") != lines.npos;
  if (!mayHave) return lines;
  std::string shown;
  for (size_t at = 0; at < lines.size();) {
    size_t end = std::min(lines.find('\n', at), lines.size());
    std::optional<std::string> event =
        shownEvent(std::string_view(lines).substr(at, end - at), networks, hostNetworks);
    if (event) shown.append(*event);
    at = end + 1;
  }
  return shown;
}

}  // namespace overlay
