#include "monitoring/scrape_targets.h"

#include "base/api_error.h"
#include "base/json.h"

namespace monitoring {
namespace {

constexpr base::milliseconds scrapeTimeout(9'000);  // Prometheus waits ten seconds by default
constexpr size_t maxScrapeBytes = size_t{8} << 20;

std::string hostAndPort(const std::string& host, uint16_t port) {
  const bool isIpv6 = host.find(':') != host.npos;
  return (isIpv6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

void writeTarget(base::JsonWriter& json, const std::string& address,
                 const std::map<std::string, std::string>& labels) {
  json.object().list("targets").value(address).endList().members("labels", labels).endObject();
}

void writeContainerTarget(base::JsonWriter& json, const std::string& address,
                          const std::string& node, const RunningContainer& container) {
  if (!container.metrics) return;
  const ContainerUsage& identity = container.identity;
  writeTarget(json, address,
              {{"__meta_drover_kind", "container"},
               {"__metrics_path__", std::string(containerMetricsPath) + identity.id},
               {"instance", identity.name},
               {"node", node},
               {"service", identity.service},
               {"stack", identity.stack}});
}

bool isContainerId(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace

std::string ScrapeTargets::list(const std::string& host, uint16_t port) const {
  const bool isWildcard = host.empty() || host == "0.0.0.0" || host == "::";
  base::JsonWriter json;
  json.list();
  for (const cluster::Node& node : c_.nodes.nodes()) {
    const std::string& nodeHost = node.address.empty() ? node.name : node.address;
    const std::string address = hostAndPort(node.self && !isWildcard ? host : nodeHost, port);
    writeTarget(json, address, {{"__meta_drover_kind", "node"}, {"node", node.name}});
    if (!c_.nodes.clustered()) {
      for (const auto& [id, container] : watch_.containers())
        writeContainerTarget(json, address, node.name, container);
    }
    for (const auto& [id, entry] : c_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!facts.running || facts.names.empty()) continue;
      RunningContainer container = fromLabels(facts.labels);
      container.identity.id = id;
      container.identity.name = facts.names.front();
      writeContainerTarget(json, address, node.name, container);
    }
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
