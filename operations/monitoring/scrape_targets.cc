#include "operations/monitoring/scrape_targets.h"

#include <set>

#include "base/api_error.h"
#include "base/json.h"
#include "operations/monitoring/series.h"

namespace monitoring {
namespace {

constexpr base::milliseconds scrapeTimeout(9'000);  // Prometheus waits ten seconds by default
constexpr size_t maxScrapeBytes = size_t{8} << 20;

std::string hostAndPort(const std::string& host, uint16_t port) {
  const bool isIpv6 = host.contains(':');
  return (isIpv6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

void writeTarget(base::JsonWriter& json, const std::string& address,
                 const std::map<std::string, std::string>& labels) {
  json.object().list("targets").value(address).endList().members("labels", labels).endObject();
}

void writeContainerTargets(base::JsonWriter& json, const std::string& address,
                           const std::string& node,
                           const std::vector<RunningContainer>& containers) {
  const std::vector<std::string> instances = instanceLabels(containers, node);
  for (size_t i = 0; i < containers.size(); i++) {
    const ContainerUsage& identity = containers[i].identity;
    writeTarget(json, address,
                {{"__meta_drover_container_name", identity.name},
                 {"__meta_drover_kind", "container"},
                 {"__metrics_path__", std::string(containerMetricsPath) + identity.id},
                 {"instance", instances[i]},
                 {"node", node},
                 {"service", identity.service},
                 {"stack", identity.stack}});
  }
}

std::string stableNameOf(const ContainerUsage& container, const std::string& nodeName) {
  const std::string prefix = container.service + ".";
  if (container.service.empty() || !container.name.starts_with(prefix)) return container.name;
  const std::string name(seriesNameOf(container.name));
  const bool isGlobal = cluster::NodeId::parse(name.substr(prefix.size())).has_value();
  return isGlobal ? prefix + nodeName : name;
}

bool isContainerId(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace

std::vector<std::string> instanceLabels(const std::vector<RunningContainer>& containers,
                                        const std::string& nodeName) {
  std::vector<std::string> instances;
  instances.reserve(containers.size());
  std::set<std::string> used;
  for (const RunningContainer& each : containers) {
    const auto [name, isFree] = used.insert(stableNameOf(each.identity, nodeName));
    instances.push_back(isFree ? *name : each.identity.name);
  }
  return instances;
}

std::string ScrapeTargets::list(const std::string& host, uint16_t port) const {
  const bool isWildcard = host.empty() || host == "0.0.0.0" || host == "::";
  base::JsonWriter json;
  json.list();
  for (const cluster::Node& node : c_.nodes.nodes()) {
    const std::string& nodeHost = node.address.empty() ? node.name : node.address;
    const std::string address = hostAndPort(node.self && !isWildcard ? host : nodeHost, port);
    writeTarget(json, address, {{"__meta_drover_kind", "node"}, {"node", node.name}});
    std::vector<RunningContainer> exporters;
    if (!c_.nodes.clustered()) {
      for (const auto& [id, container] : watch_.containers()) {
        if (container.metrics) exporters.push_back(container);
      }
    }
    for (const auto& [id, entry] : c_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!facts.running || facts.names.empty()) continue;
      RunningContainer container = fromLabels(facts.labels);
      container.identity.id = id;
      container.identity.name = facts.names.front();
      if (container.metrics) exporters.push_back(std::move(container));
    }
    writeContainerTargets(json, address, node.name, exporters);
  }
  return json.endList().text();
}

base::Task<std::string> ScrapeTargets::scrape(std::string containerId) const {
  const std::string notFound = "no running container with this ID and the label " +
                               std::string(labels::metricsLabel) + " is on this node";
  if (!isContainerId(containerId)) throw base::ApiError(404, notFound);
  const cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply inspection =
      co_await c_.nodeClient.inspect(here, containerId, catalog::lookupTimeout);
  if (!inspection.done && inspection.status != 404) throw base::ApiError(503, inspection.why());
  const std::optional<RunningContainer> container = parseRunningContainer(inspection.body);
  if (!container || !container->metrics) throw base::ApiError(404, notFound);

  const std::string failure = "cannot scrape container " + container->identity.name + ": ";
  const std::string address = co_await c_.nodeClient.addressOf(std::move(inspection.body));
  if (address.empty()) throw base::ApiError(502, failure + "it has no IP address");
  const uint16_t port = container->metrics->port;
  auto connect = [&loop = c_.loop, address, port] {
    return base::Stream::connectTcp(loop, address, port, scrapeTimeout);
  };
  base::HttpClient client(c_.loop, hostAndPort(address, port), connect, base::HttpLimits(), 0);
  base::HttpCall call = base::httpGet(container->metrics->path, scrapeTimeout, maxScrapeBytes);
  call.headers = "Accept: text/plain;version=0.0.4\r\n";
  base::HttpReply reply;
  try {
    reply = co_await client.call(std::move(call));
  } catch (const std::exception& error) {
    throw base::ApiError(502, failure + error.what());
  }
  if (reply.status != 200)
    throw base::ApiError(502, failure + "it responded with status " + std::to_string(reply.status));
  co_return std::move(reply.body);
}

}  // namespace monitoring
