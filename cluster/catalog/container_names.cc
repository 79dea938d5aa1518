#include "cluster/catalog/container_names.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/json.h"
#include "docker/merge_json.h"
#include "docker/short_id.h"

namespace catalog {
namespace {

using rapidjson::Value;

// Of one container. What is beyond cannot be found by its name.
constexpr size_t maxNetworks = 64, maxAliases = 64, maxServers = 8, maxLinks = 256;
constexpr size_t maxName = 253;  // RFC 1035, section 2.3.4, as text

std::vector<std::string> bounded(std::vector<std::string> names, size_t most) {
  std::erase_if(names, [](const auto& each) { return each.empty() || each.size() > maxName; });
  if (names.size() > most) names.resize(most);
  return names;
}

bool hasFixedAddress(const Value& endpoint) {
  const Value* asked = base::member(endpoint, "IPAMConfig");
  return asked &&
         (!base::text(*asked, "IPv4Address").empty() || !base::text(*asked, "IPv6Address").empty());
}

void addLink(docker::Link link, std::vector<docker::Link>& links) {
  bool isKnown = std::find(links.begin(), links.end(), link) != links.end();
  bool isLong = link.container.size() > maxName || link.alias.size() > maxName;
  if (!isKnown && !isLong && links.size() < maxLinks) links.push_back(std::move(link));
}

}  // namespace

ContainerNames namesOf(std::string_view id, std::string_view inspection) {
  ContainerNames names;
  std::optional<docker::JsonObject> container = docker::JsonObject::parse(inspection);
  std::optional<docker::JsonObject> settings =
      container ? docker::JsonObject::parse(container->find("NetworkSettings")) : std::nullopt;
  std::string_view given = settings ? settings->find("Networks") : std::string_view();
  std::optional<docker::JsonObject> networks = docker::JsonObject::parse(given);
  if (!networks) return names;
  std::string_view own = docker::shortId(id);
  bool isAny = false;
  for (const docker::JsonMember& each : networks->members()) {
    const rapidjson::Document endpoint = base::parseJson(docker::withShownAliases(each.value));
    if (!hasFixedAddress(endpoint) || names.aliases.size() == maxNetworks) continue;
    isAny = true;
    std::vector<std::string> aliases = base::texts(endpoint, "Aliases");
    std::erase(aliases, own);
    aliases = bounded(std::move(aliases), maxAliases);
    if (!aliases.empty()) names.aliases.emplace(each.name, std::move(aliases));
    for (docker::Link& link : docker::linksOf(each.value)) addLink(std::move(link), names.links);
  }
  if (!isAny) return names;
  const rapidjson::Document config = base::parseJson(container->find("Config"));
  std::string_view hostname = base::text(config, "Hostname");
  if (hostname != own && hostname.size() <= maxName) names.hostname = hostname;
  names.nameServers = bounded(
      docker::keptNameServers(given).servers.value_or(std::vector<std::string>()), maxServers);
  return names;
}

std::string encode(const ContainerNames& names) {
  if (names == ContainerNames()) return {};
  base::JsonWriter json;
  json.object();
  if (!names.hostname.empty()) json.member("Hostname", names.hostname);
  if (!names.aliases.empty()) json.object("Aliases");
  for (const auto& [network, aliases] : names.aliases) json.members(network, aliases);
  if (!names.aliases.empty()) json.endObject();
  if (!names.nameServers.empty()) json.members("Dns", names.nameServers);
  std::vector<std::string> links;
  for (const docker::Link& each : names.links) links.push_back(each.container + ":" + each.alias);
  if (!links.empty()) json.members("Links", links);
  return json.endObject().text();
}

ContainerNames decodeContainerNames(std::string_view json) {
  ContainerNames names;
  const rapidjson::Document document = base::parseJson(json);
  std::string_view hostname = base::text(document, "Hostname");
  if (hostname.size() <= maxName) names.hostname = hostname;
  names.nameServers = bounded(base::texts(document, "Dns"), maxServers);
  for (const std::string& each : base::texts(document, "Links")) {
    std::optional<docker::Link> link = docker::parseLink(each);
    if (link) addLink(std::move(*link), names.links);
  }
  const Value* aliases = base::member(document, "Aliases");
  if (!aliases || !aliases->IsObject()) return names;
  for (const auto& each : aliases->GetObject()) {
    std::string network(base::asText(each.name));
    std::vector<std::string> all = bounded(base::texts(*aliases, network.c_str()), maxAliases);
    if (!all.empty() && names.aliases.size() < maxNetworks)
      names.aliases.emplace(std::move(network), std::move(all));
  }
  return names;
}

}  // namespace catalog
