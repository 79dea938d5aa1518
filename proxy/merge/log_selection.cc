#include "proxy/merge/log_selection.h"

#include <algorithm>

namespace proxy {
namespace {

constexpr std::string_view logFilters[] = {"target",  "name",  "id",  "label",
                                           "service", "stack", "node"};

bool hasLabelValue(const catalog::ContainerFacts& facts, std::initializer_list<const char*> keys,
                   const std::string& value) {
  return std::ranges::any_of(keys, [&](const char* key) {
    const std::string* found = catalog::findLabel(facts.labels, key);
    return found && *found == value;
  });
}

bool passesLogFilter(const std::string& filter, const std::string& value, std::string_view id,
                     const catalog::ContainerFacts& facts) {
  if (filter == "id") return id.starts_with(value);
  if (filter == "name")
    return std::ranges::any_of(facts.names, [&](const auto& each) { return each.contains(value); });
  if (filter == "stack")
    return hasLabelValue(facts, {"com.docker.stack.namespace", "com.docker.compose.project"},
                         value);
  if (filter == "label") {
    const size_t equals = value.find('=');
    const std::string* found = catalog::findLabel(facts.labels, value.substr(0, equals));
    return found && (equals == value.npos || *found == value.substr(equals + 1));
  }
  const bool isOfService =
      hasLabelValue(facts, {"com.docker.swarm.service.name", "com.docker.compose.service"}, value);
  constexpr size_t shortestId = 12;
  return isOfService ||
         (filter == "target" && (std::ranges::contains(facts.names, value) ||
                                 (value.size() >= shortestId && id.starts_with(value))));
}

}  // namespace

base::Result<LogSelection> LogSelection::parse(const docker::FilteredQuery& query) {
  for (const docker::ListFilter& each : query.filters) {
    if (!std::ranges::contains(logFilters, each.name))
      return base::Status::failed("invalid filter '" + each.name +
                                  "'; use target, name, id, label, service, stack or node");
  }
  LogSelection selection;
  selection.filters_ = query.filters;
  return selection;
}

bool LogSelection::includes(std::string_view id, const catalog::ContainerFacts& facts,
                            std::string_view nodeId, std::string_view nodeName) const {
  return std::ranges::all_of(filters_, [&](const docker::ListFilter& filter) {
    if (filter.name == "node") return docker::wantsNode(filter.values, nodeId, nodeName);
    auto passes = [&](const std::string& value) {
      return passesLogFilter(filter.name, value, id, facts);
    };
    return filter.name == "label" || filter.values.empty()
               ? std::ranges::all_of(filter.values, passes)
               : std::ranges::any_of(filter.values, passes);
  });
}

}  // namespace proxy
