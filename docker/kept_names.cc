#include "docker/kept_names.h"

#include <algorithm>

#include "base/json.h"
#include "docker/driver_marks.h"
#include "docker/merge_json.h"

namespace docker {
namespace {

constexpr std::string_view aliasesMark = "io.drover.aliases", serversMark = "io.drover.dns",
                           linksMark = "io.drover.links";

using Elements = std::vector<std::string_view>;

Elements elementsOf(std::string_view list) {
  return jsonElements(list).value_or(Elements());
}

// {"Dns":[...],"DnsOptions":[...]}; empty if no endpoint keeps it.
std::string keptIn(std::string_view networks) {
  if (networks.find(serversMark) == networks.npos) return {};
  std::optional<JsonObject> all = JsonObject::parse(networks);
  if (!all) return {};
  for (const JsonMember& each : all->members()) {
    std::optional<JsonObject> endpoint = JsonObject::parse(each.value);
    std::string kept = endpoint ? markOf(*endpoint, serversMark) : std::string();
    if (!kept.empty()) return kept;
  }
  return {};
}

// From a JSON list of texts.
void addLinks(std::string_view list, std::vector<Link>& links) {
  const rapidjson::Document texts = base::parseJson(list);
  if (!texts.IsArray()) return;
  for (const rapidjson::Value& each : texts.GetArray()) {
    std::optional<Link> link = each.IsString() ? parseLink(base::asText(each)) : std::nullopt;
    if (link) links.push_back(std::move(*link));
  }
}

// ["/db:/web/database"] for the container "/web"; empty if no endpoint keeps any.
std::string shownLinks(std::string_view networks, std::string_view name) {
  if (networks.find(linksMark) == networks.npos) return {};
  std::optional<JsonObject> all = JsonObject::parse(networks);
  std::vector<Link> links;
  for (const JsonMember& each : all ? all->members() : std::vector<JsonMember>()) {
    std::optional<JsonObject> endpoint = JsonObject::parse(each.value);
    if (endpoint) addLinks(markOf(*endpoint, linksMark), links);
  }
  if (links.empty()) return {};
  base::JsonWriter json;
  json.list();
  for (const Link& each : links)
    json.value(std::string_view("/" + each.container + ":" + std::string(name) + "/" + each.alias));
  return json.endList().text();
}

}  // namespace

std::optional<Link> parseLink(std::string_view text) {
  size_t colon = text.find(':');
  std::string_view container = text.substr(0, colon);
  std::string_view alias = colon == text.npos ? text : text.substr(colon + 1);
  if (container.starts_with('/')) {
    container.remove_prefix(1);
    alias = alias.substr(alias.rfind('/') + 1);
  }
  if (container.empty() || alias.empty()) return std::nullopt;
  return Link{std::string(container), std::string(alias)};
}

std::string withKeptLinks(std::string_view endpoint, const std::vector<std::string>& links) {
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  if (!json) return std::string(endpoint);
  base::JsonWriter list;
  list.list();
  for (const std::string& each : links) list.value(std::string_view(each));
  json->set("DriverOpts", withMark(*json, linksMark, list.endList().text()));
  return json->text();
}

std::vector<Link> linksOf(std::string_view endpoint) {
  std::vector<Link> links;
  std::optional<JsonObject> json = JsonObject::parse(endpoint);
  if (!json) return links;
  addLinks(markOf(*json, linksMark), links);
  addLinks(json->find("Links"), links);
  return links;
}

std::string withKeptAliases(std::string_view endpoint) {
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  std::string_view aliases = json ? json->find("Aliases") : std::string_view();
  if (elementsOf(aliases).empty()) return std::string(endpoint);
  json->set("DriverOpts", withMark(*json, aliasesMark, aliases));
  json->set("Aliases", "null");
  return json->text();
}

std::string withKeptNameServers(std::string_view endpoint, const NameServers& asked) {
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  if (!json) return std::string(endpoint);
  base::JsonWriter kept;
  kept.object();
  if (asked.servers) kept.members("Dns", *asked.servers);
  if (asked.options) kept.members("DnsOptions", *asked.options);
  kept.endObject();
  json->set("DriverOpts", withMark(*json, serversMark, kept.text()));
  return json->text();
}

std::optional<std::string> withNameServersOf(std::string_view endpoint, std::string_view networks) {
  std::string kept = keptIn(networks);
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  if (kept.empty() || !json) return std::nullopt;
  json->set("DriverOpts", withMark(*json, serversMark, kept));
  return json->text();
}

std::string withShownAliases(std::string_view endpoint) {
  auto isThere = [&](std::string_view mark) { return endpoint.find(mark) != endpoint.npos; };
  bool mayHave = isThere(aliasesMark) || isThere(serversMark) || isThere(linksMark);
  std::optional<JsonObject> json = mayHave ? JsonObject::parse(endpoint) : std::nullopt;
  if (!json) return std::string(endpoint);
  std::string kept = markOf(*json, aliasesMark);
  Elements aliases = elementsOf(kept);
  for (std::string_view each : elementsOf(json->find("Aliases"))) {
    if (std::find(aliases.begin(), aliases.end(), each) == aliases.end()) aliases.push_back(each);
  }
  if (!kept.empty()) json->set("Aliases", jsonList(aliases));
  // From API 1.44 on, the engine lists the container's name, its aliases, and then its short ID.
  Elements names = elementsOf(json->find("DNSNames"));
  if (!kept.empty() && !names.empty()) {
    size_t next = 1;
    for (std::string_view each : elementsOf(kept)) {
      if (std::find(names.begin(), names.end(), each) == names.end())
        names.insert(names.begin() + static_cast<std::ptrdiff_t>(next++), each);
    }
    json->set("DNSNames", jsonList(names));
  }
  json->set("DriverOpts", withoutMarks(*json, {aliasesMark, serversMark, linksMark}));
  return json->text();
}

std::string withShownNames(std::string_view hostConfig, std::string_view networks,
                           std::string_view name) {
  std::string kept = keptIn(networks), links = shownLinks(networks, name);
  std::optional<JsonObject> asked = JsonObject::parse(kept);
  std::optional<JsonObject> host =
      asked || !links.empty() ? JsonObject::parse(hostConfig) : std::nullopt;
  if (!host) return std::string(hostConfig);
  if (!links.empty()) host->set("Links", links);
  for (std::string_view each : {"Dns", "DnsOptions"}) {
    std::string_view given = asked ? asked->find(each) : std::string_view();
    if (asked) host->set(each, std::string(given.empty() ? "null" : given));
  }
  return host->text();
}

NameServers keptNameServers(std::string_view networks) {
  const rapidjson::Document kept = base::parseJson(keptIn(networks));
  NameServers found;
  if (base::member(kept, "Dns")) found.servers = base::texts(kept, "Dns");
  if (base::member(kept, "DnsOptions")) found.options = base::texts(kept, "DnsOptions");
  return found;
}

}  // namespace docker
