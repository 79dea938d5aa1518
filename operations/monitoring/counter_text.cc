#include "operations/monitoring/counter_text.h"

#include <algorithm>
#include <charconv>
#include <vector>

namespace monitoring {
namespace {

constexpr double sectorBytes = 512;  // in /proc/diskstats, for every device

// Removes the text up to and including the next separator, and returns it without the separator.
std::string_view takeUntil(std::string_view& text, char separator) {
  const size_t end = std::min(text.find(separator), text.size());
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return taken;
}

std::string_view takeWord(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  return takeUntil(line, ' ');
}

// Columns start at 0.
double numberInColumn(std::string_view line, int column) {
  for (int i = 0; i < column; i++) takeWord(line);
  return firstNumber(takeWord(line));
}

double numberAfter(std::string_view text, std::string_view marker) {
  const size_t at = text.find(marker);
  return at == text.npos ? 0 : firstNumber(text.substr(at + marker.size()));
}

std::vector<std::string_view> commaSeparated(std::string_view line) {
  std::vector<std::string_view> fields;
  while (!line.empty()) fields.push_back(takeUntil(line, ','));
  return fields;
}

}  // namespace

double firstNumber(std::string_view text) {
  constexpr double largest = 2e19;  // above every 64-bit counter
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  double number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  return number > 0 && number < largest ? number : 0;
}

double keyedNumber(std::string_view text, std::string_view key) {
  while (!text.empty()) {
    std::string_view line = takeUntil(text, '\n');
    if (takeWord(line) == key) return firstNumber(line);
  }
  return 0;
}

ProcessorTimes parseProcStat(std::string_view text) {
  ProcessorTimes times;
  const std::string_view all = takeUntil(text, '\n');
  for (int column : {1, 2, 3, 6, 7})  // user, nice, system, irq, softirq
    times.busyTicks += numberInColumn(all, column);
  while (takeUntil(text, '\n').starts_with("cpu")) times.processors++;
  return times;
}

double parsePressure(std::string_view text) {
  return numberAfter(text, "some avg10=") / 100;
}

Transfer parseNetDev(std::string_view text, const DeviceFilter& counts) {
  Transfer sum;
  while (!text.empty()) {
    std::string_view line = takeUntil(text, '\n');
    std::string_view name = takeUntil(line, ':');
    if (line.empty() || !counts(takeWord(name))) continue;
    sum.in += numberInColumn(line, 0);
    sum.out += numberInColumn(line, 8);
  }
  return sum;
}

Transfer parseDiskStats(std::string_view text, const DeviceFilter& counts) {
  Transfer sum;
  while (!text.empty()) {
    std::string_view line = takeUntil(text, '\n');
    takeWord(line);  // major
    takeWord(line);  // minor
    if (!counts(takeWord(line))) continue;
    sum.in += numberInColumn(line, 2) * sectorBytes;
    sum.out += numberInColumn(line, 6) * sectorBytes;
  }
  return sum;
}

Transfer parseCgroupIo(std::string_view text) {
  Transfer sum;
  while (!text.empty()) {
    const std::string_view line = takeUntil(text, '\n');
    sum.in += numberAfter(line, " rbytes=") + numberAfter(line, " Read ");
    sum.out += numberAfter(line, " wbytes=") + numberAfter(line, " Write ");
  }
  return sum;
}

CgroupPaths parseCgroupPaths(std::string_view text, std::string_view containerId) {
  CgroupPaths paths;
  std::string unified;
  while (!text.empty()) {
    std::string_view line = takeUntil(text, '\n');
    takeUntil(line, ':');
    const std::string_view controllers = takeUntil(line, ':');
    const size_t at = line.find(containerId);
    if (at == line.npos) continue;
    const std::string path(line.substr(0, line.find('/', at)));
    if (controllers.empty()) unified = path;
    for (std::string_view each : commaSeparated(controllers)) {
      const std::string directory = "/" + std::string(each) + path;
      if (each == "cpu") paths.cpu = directory;
      if (each == "cpuacct") paths.cpuacct = directory;
      if (each == "memory") paths.memory = directory;
      if (each == "blkio") paths.blkio = directory;
      if (each == "pids") paths.pids = directory;
    }
  }
  // A host with both versions has its controllers in v1.
  if (!paths.cpuacct.empty() || unified.empty()) return paths;
  return {true, unified, unified, unified, unified, unified};
}

std::map<std::string, RouteCounters> parseRouteCounters(
    std::string_view text, const std::map<std::string, std::string>& names) {
  std::map<std::string, RouteCounters> routes;
  if (!text.starts_with("# ")) return routes;
  const std::vector<std::string_view> columns = commaSeparated(takeUntil(text, '\n').substr(2));
  while (!text.empty()) {
    std::string_view line = takeUntil(text, '\n');
    if (!line.contains(",BACKEND,")) continue;
    const std::vector<std::string_view> fields = commaSeparated(line);
    auto field = [&](std::string_view column) {
      const auto at = static_cast<size_t>(std::ranges::find(columns, column) - columns.begin());
      return at < std::min(columns.size(), fields.size()) ? fields[at] : std::string_view();
    };
    const auto name = names.find(std::string(field("pxname")));
    if (name == names.end()) continue;
    RouteCounters& route = routes[name->first];
    route.name = name->second;
    if (field("mode") == "tcp") {
      route.requests = firstNumber(field("stot"));
      route.errors = firstNumber(field("econ"));
      continue;
    }
    for (const char* each : {"hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx"})
      route.requests += firstNumber(field(each));
    route.errors = firstNumber(field("hrsp_5xx"));
    route.latency = firstNumber(field("ttime")) / 1000;
  }
  return routes;
}

}  // namespace monitoring
