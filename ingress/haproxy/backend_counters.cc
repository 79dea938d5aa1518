#include "ingress/haproxy/backend_counters.h"

#include <algorithm>
#include <charconv>
#include <vector>

namespace ingress {
namespace {

constexpr std::string_view cumulativeColumns[] = {"stot",     "econ",     "eresp",    "hrsp_1xx",
                                                  "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx"};

std::string_view takeField(std::string_view& text, char separator) {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return field;
}

uint64_t counterIn(std::string_view field) {
  uint64_t count = 0;
  std::from_chars(field.data(), field.data() + field.size(), count);
  return count;
}

// Walks the rows of the response, whose first line names the columns.
class StatRows {
 public:
  explicit StatRows(std::string_view listed) : rest_(listed), header_(takeField(rest_, '\n')) {
    if (!header_.starts_with("# ")) rest_ = header_ = {};
    for (std::string_view names = header_.substr(header_.empty() ? 0 : 2); !names.empty();)
      columns_.push_back(takeField(names, ','));
  }
  bool next() {
    if (rest_.empty()) return false;
    std::string_view row = takeField(rest_, '\n');
    fields_.clear();
    while (fields_.size() < columns_.size()) fields_.push_back(takeField(row, ','));
    return true;
  }
  std::string_view operator[](std::string_view column) const {
    const auto place = static_cast<size_t>(std::ranges::find(columns_, column) - columns_.begin());
    return place < fields_.size() ? fields_[place] : std::string_view();
  }
  std::string_view header() const { return header_; }
  const std::vector<std::string_view>& columns() const { return columns_; }
  const std::vector<std::string_view>& fields() const { return fields_; }

 private:
  std::string_view rest_, header_;
  std::vector<std::string_view> columns_, fields_;
};

std::map<std::string_view, const Backend*> usedBackends(const Layout& layout) {
  std::map<std::string_view, const Backend*> used;
  for (const BackendPool& pool : layout.pools) {
    for (const Backend& each : pool.backends) {
      if (!each.route.empty()) used[each.name] = &each;
    }
  }
  return used;
}

std::string routeField(const Backend& backend, std::string_view column, std::string_view field) {
  if (column == "pxname") return backend.route;
  const auto inherited = backend.inherited.find(std::string(column));
  if (inherited == backend.inherited.end()) return std::string(field);
  return std::to_string(std::max(counterIn(field), inherited->second) - inherited->second);
}

}  // namespace

std::map<std::string, BackendCounters> parseBackendCounters(std::string_view listed) {
  std::map<std::string, BackendCounters> backends;
  for (StatRows row(listed); row.next();) {
    if (row["svname"] != "BACKEND") continue;
    BackendCounters& counters = backends[std::string(row["pxname"])];
    counters["scur"] = counterIn(row["scur"]);
    for (const std::string_view each : cumulativeColumns)
      counters[std::string(each)] = counterIn(row[each]);
  }
  return backends;
}

std::string countersByRoute(std::string_view listed, const Layout& layout) {
  const std::map<std::string_view, const Backend*> used = usedBackends(layout);
  StatRows row(listed);
  if (row.header().empty()) return {};
  std::string text = std::string(row.header()) + "\n";
  while (row.next()) {
    const auto backend = used.find(row["pxname"]);
    if (backend == used.end() || row["svname"] != "BACKEND") continue;
    for (size_t i = 0; i < row.columns().size(); i++)
      text += routeField(*backend->second, row.columns()[i], row.fields()[i]) + ",";
    text += "\n";
  }
  return text;
}

FailedChecks parseFailedChecks(std::string_view listed, const Layout& layout,
                               const AllSlots& slots) {
  const std::map<std::string_view, const Backend*> used = usedBackends(layout);
  FailedChecks failed;
  for (StatRows row(listed); row.next();) {
    const auto backend = used.find(row["pxname"]);
    if (backend == used.end() || !row["status"].starts_with("DOWN")) continue;
    const auto servers = slots.find(backend->second->name);
    if (servers == slots.end()) continue;
    const std::string_view code = row["check_code"];
    const std::string result = code.empty() ? "no valid response" : "status " + std::string(code);
    for (size_t place = 0; place < servers->second.size(); place++) {
      if (slotName(place) == row["svname"])
        failed[{backend->second->route, servers->second[place].container}] = result;
    }
  }
  return failed;
}

}  // namespace ingress
