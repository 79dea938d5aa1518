#include "docker/list_query.h"

#include <algorithm>
#include <climits>
#include <utility>

#include "docker/filtered_query.h"

namespace docker {
namespace {

// The engine takes names as regular expressions.
bool isPlainName(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
  });
}

bool isState(std::string_view value) {
  for (std::string_view state :
       {"created", "restarting", "running", "removing", "paused", "exited", "dead"}) {
    if (value == state) return true;
  }
  return false;
}

bool isHealth(std::string_view value) {
  return value == "starting" || value == "healthy" || value == "unhealthy" || value == "none";
}

bool takeFilters(std::vector<ListFilter> filters, ListQuery& query) {
  for (ListFilter& each : filters) {
    if (each.name == "label") {
      query.labels = std::move(each.values);
    } else if (each.name == "status") {
      if (!std::all_of(each.values.begin(), each.values.end(), isState)) return false;
      query.states = std::move(each.values);
      // Asking for a state means all containers, running or not.
      query.all = query.all || !query.states.empty();
    } else if (each.name == "name") {
      if (!std::all_of(each.values.begin(), each.values.end(), isPlainName)) return false;
      query.names = std::move(each.values);
    } else if (each.name == "health") {
      if (!std::all_of(each.values.begin(), each.values.end(), isHealth)) return false;
      query.healths = std::move(each.values);
    } else {
      return false;
    }
  }
  return true;
}

// `trunc_cmd` is docker-py's; nobody reads it.
bool isKnown(std::string_view parameter) {
  return parameter == "all" || parameter == "limit" || parameter == "size" ||
         parameter == "trunc_cmd";
}

}  // namespace

std::optional<ListQuery> parseListQuery(std::string_view text) {
  std::optional<FilteredQuery> query = parseFilteredQuery(text);
  if (!query) return std::nullopt;
  const Query& given = query->query;
  for (const auto& [name, value] : given.parameters) {
    if (!isKnown(name)) return std::nullopt;
  }
  if (given.flag("size")) return std::nullopt;  // takes a walk through the file system
  std::optional<int64_t> limit = given.number("limit");
  if (!limit) return std::nullopt;
  ListQuery parsed;
  parsed.all = given.flag("all");
  parsed.limit = static_cast<int>(std::clamp<int64_t>(*limit, 0, INT_MAX));
  if (!takeFilters(std::move(query->filters), parsed)) return std::nullopt;
  return parsed;
}

std::vector<std::string> widenHealthFilter(std::string& target) {
  const size_t mark = target.find('?');
  if (mark == target.npos) return {};
  std::optional<FilteredQuery> query =
      parseFilteredQuery(std::string_view(target).substr(mark + 1));
  std::vector<std::string> asked = query ? query->values("health") : std::vector<std::string>();
  if (asked.empty()) return asked;
  for (ListFilter& each : query->filters) {
    if (each.name == "health")
      each.json.insert(1, each.json.starts_with('[') ? R"("none",)" : R"("none":true,)");
  }
  if (query->query.number("limit") > 0) {
    query->query.erase("limit");
    query->query.erase("all");
    query->query.add("all", "1");
  }
  target = target.substr(0, mark + 1) + query->text();
  return asked;
}

}  // namespace docker
