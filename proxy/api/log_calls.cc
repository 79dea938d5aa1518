#include "proxy/api/log_calls.h"

#include "base/api_error.h"
#include "base/duration.h"
#include "base/url.h"

namespace proxy {
namespace {

// Each source is a connection to an engine for as long as the client reads.
constexpr size_t maxLogSources = 1000;

std::string detailsOf(const std::string& container, const cluster::Node& node) {
  return "name=" + base::encodeQueryValue(container) + ",node=" + base::encodeQueryValue(node.name);
}

}  // namespace

std::vector<LogSource> LogCalls::select(const LogSelection& selection, bool areEnded,
                                        std::set<std::string>& down) const {
  std::vector<LogSource> sources;
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (facts.names.empty() ||
          (areEnded && (facts.state == "running" || facts.state == "paused")) ||
          !selection.includes(id, facts, node.id.text(), node.name))
        continue;
      if (!node.up) down.insert(node.name);
      if (sources.size() > maxLogSources) continue;
      const cluster::Record* record =
          parts_.records.find(node.id, std::string(catalog::containerRecords).append(id));
      sources.push_back({entry->first, std::string(node.id.text()),
                         detailsOf(facts.names.front(), node), facts.state == "running",
                         record ? record->version : 0});
    }
  }
  return sources;
}

base::Task<> LogCalls::logs(Exchange& exchange, RouteMatch match) {
  std::optional<docker::FilteredQuery> filtered = docker::parseFilteredQuery(match.query);
  if (!filtered) throw base::ApiError(400, "invalid filters");
  const base::Result<LogSelection> selection = LogSelection::parse(*filtered);
  if (!selection.ok()) throw base::ApiError(400, selection.why());
  docker::Query query = std::move(filtered->query);
  // An engine would reject these for each container, and the client would see an empty log.
  if (query.value("tail") != "all" && !query.number("tail"))
    throw base::ApiError(400, "the parameter tail must be a number or \"all\"");
  if (query.has("since")) {
    const std::optional<int64_t> since = base::parseTime(query.value("since"), std::time(nullptr));
    if (!since)
      throw base::ApiError(400, "the parameter since must be a time or a duration, such as 30m");
    query.erase("since");
    query.add("since", std::to_string(std::max<int64_t>(*since, 0)));
  }
  for (const char* stream : {"stdout", "stderr"}) {
    if (!query.has(stream)) query.add(stream, "1");
  }

  const logs::LogPattern pattern(query.value("grep"));
  const bool isPrevious = query.flag("previous");
  if (isPrevious && query.flag("follow"))
    throw base::ApiError(400, "the logs of previous containers cannot be followed");

  KeptLogCalls::Found kept;
  const std::string filters = docker::parseQuery(match.query).value("filters");
  if (isPrevious) kept = co_await kept_.find(filters, exchange.principal.isAdmin());
  for (KeptSource& each : kept.sources) each.details = detailsOf(each.log.name, each.node);
  std::set<std::string> down = std::move(kept.silent);
  const size_t count = select(selection.value(), isPrevious, down).size();
  if (isPrevious && count + kept.sources.size() + down.size() == 0)
    throw base::ApiError(404, "no stopped container and no kept log matches the selection");
  if (count == 0 && !query.flag("follow") && !isPrevious)
    throw base::ApiError(404,
                         "no container matches the selection; see \"docker ps -a\", --previous for "
                         "removed containers, or "
                         "\"docker drover why\" for a service without containers");
  if (count > maxLogSources)
    throw base::ApiError(400, "more than 1000 containers match the selection; add a filter");
  // An earlier release ignores these parameters, which the client must be able to tell.
  std::string headers = parts_.local.commonHeaders() + "Drover-Log-Search: 1\r\n";
  for (const std::string& each : down)
    headers.append("Drover-Unreachable: ").append(each).append("\r\n");

  const LogFormat format{false, query.flag("timestamps"), true, true,
                         std::bind_front(&logs::LogPattern::matches, pattern)};
  MergedLogs::Sources sources = [&] { return select(selection.value(), isPrevious, down); };
  MergedLogs merged(parts_, std::move(sources), std::move(query), format);
  merged.prepend(kept_, std::move(kept.sources));
  co_await merged.run(exchange, headers, "1.42");
}

}  // namespace proxy
