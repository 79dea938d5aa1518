#include "ingress/balance/route_statistics.h"

#include <algorithm>
#include <vector>

namespace ingress {
namespace {

std::vector<std::string_view> fieldsOf(std::string_view line) {
  std::vector<std::string_view> fields;
  while (!line.empty()) {
    size_t comma = std::min(line.find(','), line.size());
    fields.push_back(line.substr(0, comma));
    line.remove_prefix(std::min(comma + 1, line.size()));
  }
  return fields;
}

std::string inQuotes(std::string_view text) {
  std::string quoted = "\"";
  for (char each : text) {
    if (each == '"' || each == '\\') quoted += '\\';
    quoted += each == '\n' ? ' ' : each;
  }
  return quoted + "\"";
}

// One figure of every route.
struct Family {
  const char *name, *type, *help;
  std::string samples;

  void add(const std::string& labels, std::string_view value) {
    if (value.empty()) return;
    samples.append(name).append("{").append(labels).append("} ").append(value).append("\n");
  }
  std::string text() const {
    if (samples.empty()) return {};
    return std::string("# HELP ") + name + " " + help + "\n# TYPE " + name + " " + type + "\n" +
           samples;
  }
};

}  // namespace

std::string routeStatistics(std::string_view listed,
                            const std::map<std::string, RouteNames>& names) {
  Family requests{
      "drover_route_requests_total", "counter", "Requests by the class of their answers.", {}};
  Family underWay{"drover_route_requests", "gauge", "Requests under way.", {}};
  Family faults{"drover_route_faults_total",
                "counter",
                "Containers that could not be asked, or did not answer.",
                {}};
  Family taken{
      "drover_route_milliseconds", "gauge", "What the last 1,024 requests took in the mean.", {}};
  std::vector<std::string_view> columns;
  while (!listed.empty()) {
    size_t end = std::min(listed.find('\n'), listed.size());
    std::string_view line = listed.substr(0, end);
    listed.remove_prefix(std::min(end + 1, listed.size()));
    if (line.starts_with("# ")) columns = fieldsOf(line.substr(2));
    const std::vector<std::string_view> fields = fieldsOf(line);
    auto value = [&](std::string_view column) {
      auto place =
          static_cast<size_t>(std::find(columns.begin(), columns.end(), column) - columns.begin());
      return place < fields.size() && place < columns.size() ? fields[place] : std::string_view();
    };
    auto name = names.find(std::string(value("pxname")));
    if (name == names.end() || value("svname") != "BACKEND") continue;
    const std::string route =
        "route=" + inQuotes(name->second.router) + ",service=" + inQuotes(name->second.service);
    for (const char* each : {"1xx", "2xx", "3xx", "4xx", "5xx"})
      requests.add(route + ",status=\"" + each + "\"", value(std::string("hrsp_") + each));
    underWay.add(route, value("scur"));
    faults.add(route + ",kind=\"connection\"", value("econ"));
    faults.add(route + ",kind=\"answer\"", value("eresp"));
    taken.add(route, value("ttime"));
  }
  return requests.text() + underWay.text() + faults.text() + taken.text();
}

std::string certificateStatistics(const std::vector<Certificate>& certificates) {
  Family ends{"drover_certificate_expiry_timestamp_seconds",
              "gauge",
              "When a certificate for https ends, in seconds since the epoch.",
              {}};
  for (const Certificate& each : certificates)
    ends.add("name=" + inQuotes(each.name) + ",digest=" + inQuotes(each.digest.substr(0, 12)),
             std::to_string(each.until));
  return ends.text();
}

}  // namespace ingress
