#include "operations/monitoring/api.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/offload.h"
#include "base/wall_clock.h"
#include "cluster/catalog/fan_out.h"
#include "operations/monitoring/stats_json.h"

namespace monitoring {
namespace {

constexpr size_t maxPartBytes = size_t{16} << 20;

catalog::ApiRoute readRouteOf(std::string_view pattern, std::string_view action,
                              std::string_view help) {
  return {.method = "GET",
          .pattern = pattern,
          .action = action,
          .target = catalog::Target::viewed,
          .help = help,
          .needsCluster = false};
}

std::string subjectOf(const cluster::Node& node) {
  return node.name.empty() ? "this host" : "node " + node.name;
}

EventQuery eventQueryOf(const catalog::ApiRequest& request) {
  return parseEventQuery(request.query, base::unixTime());
}

}  // namespace

cluster::Node ownNode(const cluster::Nodes& nodes) {
  for (cluster::Node& each : nodes.nodes()) {
    if (each.self) return std::move(each);
  }
  return catalog::NodeClient::here();
}

Api::Api(catalog::Context& context, const services::ServiceDirectory& services,
         const Sample& latest, std::optional<History>& history)
    : c_(context), services_(services), latest_(latest), history_(history) {
  c_.routes.add(
      readRouteOf("/drover/stats", "stats.read",
                  "Returns the latest resource usage of all nodes, containers and routes."),
      [this](const auto&) { return stats(); });
  c_.routes.add(
      readRouteOf("/drover/history?node&container&service&stack&route&metric&since&until&step",
                  "history.read",
                  "Returns resource usage over time, of at most one of `node`, `container`, "
                  "`service`, `stack` and `route`."),
      [this](const auto& request) {
        return chart(parseHistoryQuery(request.query, base::unixTime()));
      });
  c_.routes.add(readRouteOf("/drover/history/events?since&until&limit:integer", "history.read",
                            "Returns the events of the last 7 days, newest first."),
                [this](const auto& request) { return events(eventQueryOf(request)); });
  c_.routes.addForNodes("GET", "/drover/v1/stats", [this](const auto&) { return ownStats(); });
  c_.routes.addForNodes("GET", "/drover/v1/history", [this](const auto& request) {
    return ownChart(parsePeerQuery(request.query));
  });
  c_.routes.addForNodes("GET", "/drover/v1/history/events",
                        [this](const auto& request) { return ownEvents(eventQueryOf(request)); });
}

// `ownPart` runs only if this node is among `nodes`.
base::Task<Api::Parts> Api::collect(std::vector<cluster::Node> nodes, std::string target,
                                    base::Task<std::string> ownPart) {
  Parts parts;
  const auto warn = [&parts](const cluster::Node& node, const std::string& why) {
    if (!parts.gaps.warnings) parts.gaps.warnings.emplace();
    parts.gaps.warnings->push_back(subjectOf(node) + " " + why);
  };
  if (std::erase_if(nodes, [](const cluster::Node& each) { return each.self; }) > 0) {
    try {
      std::string body = co_await ownPart;
      parts.bodies.push_back(std::move(body));
    } catch (const base::ApiError& error) {
      warn(ownNode(c_.nodes), error.what());
    }
  }
  const bool readsHistory = target.starts_with("/drover/v1/history");  // stats have no warnings
  base::HttpCall call = base::httpGet(std::move(target), catalog::listTimeout, maxPartBytes);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(c_.engine, std::move(nodes), std::move(call));
  for (catalog::NodeReply& each : replies) {
    if (each.status == 200) {
      parts.bodies.push_back(std::move(each.body));
    } else if (each.status == 500 && readsHistory) {
      warn(each.node, each.why());
    } else {
      parts.gaps.unreachable.push_back(each.node.name);
    }
  }
  std::ranges::sort(parts.gaps.unreachable);
  co_return parts;
}

// Replaces an ID in the query with its name, and returns the nodes to ask. An unknown container or
// service is no error, because history outlives it.
std::vector<cluster::Node> Api::resolve(HistoryQuery& query) const {
  std::vector<cluster::Node> nodes = c_.nodes.nodes();
  if (query.subject == Subject::node && !query.name.empty()) {
    std::erase_if(nodes, [&query](const cluster::Node& each) {
      return each.name != query.name && each.id.text() != query.name;
    });
    if (nodes.empty()) throw base::ApiError(404, "node " + query.name + " not found");
  } else if (query.subject == Subject::service) {
    const auto found = services_.services().find(query.name);
    if (found != services_.services().end()) query.name = found->second.asked.name;
  } else if (query.subject == Subject::container) {
    constexpr size_t shortIdLength = 12;  // a shorter prefix could be a former container's name
    const catalog::ContainerIndex::Entry* entry = c_.index.find(query.name).entry;
    if (entry && query.name.size() >= shortIdLength && !entry->second.names.empty())
      query.name = entry->second.names.front();
  }
  return nodes;
}

base::Task<base::Encoded<api::Stats>> Api::stats() {
  Parts parts = co_await collect(c_.nodes.nodes(), "/drover/v1/stats", ownStats());
  auto merge = [parts = std::move(parts)] {
    return base::Encoded<api::Stats>{
        base::encodeJson(mergeStats(parts.bodies, parts.gaps.unreachable))};
  };
  co_return co_await base::offload(c_.loop, std::move(merge));
}

base::Task<api::History> Api::chart(HistoryQuery query) {
  std::vector<cluster::Node> nodes = resolve(query);
  std::string target = "/drover/v1/history?" + encodeForPeer(query);
  Parts parts = co_await collect(std::move(nodes), std::move(target), ownChart(query));
  auto merge = [query, parts = std::move(parts)] {
    api::History history = mergeCharts(query, parts.bodies);
    history.unreachable = parts.gaps.unreachable;
    for (const std::string& each : parts.gaps.warnings.value_or(api::Texts()))
      (history.warnings ? *history.warnings : history.warnings.emplace()).push_back(each);
    return history;
  };
  co_return co_await base::offload(c_.loop, std::move(merge));
}

base::Task<api::EventHistory> Api::events(EventQuery query) {
  std::string target = "/drover/v1/history/events?" + encodeForPeer(query);
  Parts parts = co_await collect(c_.nodes.nodes(), std::move(target), ownEvents(query));
  auto merge = [limit = static_cast<size_t>(query.limit), parts = std::move(parts)] {
    api::EventHistory history = mergeEvents(parts.bodies, limit);
    static_cast<api::Gaps&>(history) = parts.gaps;
    return history;
  };
  co_return co_await base::offload(c_.loop, std::move(merge));
}

base::Task<std::string> Api::ownStats() const {
  const cluster::Node self = ownNode(c_.nodes);
  co_return encodeStatsPart(latest_, c_.nodes.clustered() ? self.id.text() : "", self.name);
}

base::Task<std::string> Api::ownChart(HistoryQuery query) {
  if (!history_) co_return "{}";
  co_return co_await history_->chart(std::move(query), subjectOf(ownNode(c_.nodes)));
}

base::Task<std::string> Api::ownEvents(EventQuery query) {
  if (!history_) co_return "[]";
  co_return co_await history_->events(query);
}

}  // namespace monitoring
