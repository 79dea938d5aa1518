#include "proxy/api/protection_guard.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/volume_record.h"
#include "docker/protection.h"

namespace proxy {
namespace {

void guardObject(const Exchange& exchange, std::string_view action, std::string_view kind,
                 std::string_view name, docker::Protection protection) {
  const docker::Protection least =
      action == "remove" ? docker::Protection::locked : docker::Protection::system;
  if (protection >= least && !liftsProtection(exchange))
    throw base::ApiError(409, docker::whyProtected(action, kind, name, protection));
}

}  // namespace

bool liftsProtection(const Exchange& exchange) {
  return exchange.request().find(docker::systemHeader) == "true";
}

bool hidesSystemObjects(const Exchange& exchange, const docker::FilteredQuery& query) {
  auto namesObjects = [](const docker::ListFilter& filter) {
    return (filter.name == "id" || filter.name == "name" || filter.name == "label") &&
           !filter.values.empty();
  };
  return !liftsProtection(exchange) && std::ranges::none_of(query.filters, namesObjects);
}

void guardContainer(const Exchange& exchange, const RouteMatch& match, std::string_view inspection,
                    const catalog::ContainerIndex& index, const cluster::Nodes& nodes) {
  const Route& route = match.route();
  const std::string_view action =
      route.method == "DELETE" ? "remove" : route.pattern.substr(route.pattern.rfind('/') + 1);
  if (action == "start" || action == "restart" || action == "unpause") return;
  const catalog::ContainerIndex::Entry* entry =
      index.find(base::decodePath(match.object).value_or("")).entry;
  if (!entry) {
    const rapidjson::Document json = base::parseJson(inspection);
    const std::string_view mark =
        base::text(base::child(base::child(json, "Config"), "Labels"), docker::protectionMarkLabel);
    guardObject(exchange, action, "container", match.object,
                docker::markedProtection(mark, nodes.clusterId()));
    return;
  }
  const std::string* mark = catalog::findLabel(entry->second.labels, docker::protectionMarkLabel);
  if (!mark) return;
  const std::vector<std::string>& names = entry->second.names;
  guardObject(exchange, action, "container", names.empty() ? entry->first : names.front(),
              docker::markedProtection(*mark, nodes.clusterId()));
}

void guardAnonymousVolumes(const Exchange& exchange, const catalog::ContainerFacts& container,
                           const cluster::Node& node, const cluster::Records& records) {
  for (const std::string& name : container.volumes) {
    const bool isAnonymous =
        name.size() == 64 && name.find_first_not_of("0123456789abcdef") == name.npos;
    if (isAnonymous) guardVolume(exchange, name, node, records);
  }
}

void guardService(const Exchange& exchange, const services::Service& service) {
  guardObject(exchange, exchange.request().method() == "DELETE" ? "remove" : "update", "service",
              service.asked.name, service.asked.protection);
}

void guardVolume(const Exchange& exchange, const std::string& name, const cluster::Node& node,
                 const cluster::Records& records) {
  if (exchange.request().method() == "DELETE" &&
      catalog::volumeFactsOn(records, node.id, name).isLocked)
    guardObject(exchange, "remove", "volume", name, docker::Protection::locked);
}

}  // namespace proxy
