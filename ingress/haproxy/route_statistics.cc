#include "ingress/haproxy/route_statistics.h"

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
  const base::MetricFamily& family;
  std::string samples = {};
  void add(const std::string& labels, std::string_view value) {
    if (value.empty()) return;
    samples.append(family.name).append("{").append(labels).append("} ").append(value).append("\n");
  }
  std::string text() const {
    if (samples.empty()) return {};
    return "# HELP " + family.name + " " + family.help + "\n# TYPE " + family.name + " " +
           family.type + "\n" + samples;
  }
};

const base::MetricFamily routeRequestCount{"drover_route_requests_total", "counter",
                                           "Requests by route and status class."},
    routeInFlight{"drover_route_requests_in_flight", "gauge", "Requests in progress, by route."},
    routeErrors{"drover_route_errors_total", "counter",
                "Failed connections to backends, and failed responses, by route."},
    routeLatency{"drover_route_latency_seconds", "gauge",
                 "Mean duration of a route's last 1,024 requests."},
    routeUnderWay{"drover_route_requests", "gauge", "Alias of drover_route_requests_in_flight."},
    routeFaults{"drover_route_faults_total", "counter", "Alias of drover_route_errors_total."},
    routeTaken{"drover_route_milliseconds", "gauge",
               "drover_route_latency_seconds in milliseconds."},
    certificateExpiry{"drover_certificate_expiry_timestamp_seconds", "gauge",
                      "Expiry time of an HTTPS certificate, in seconds since the epoch."};

std::string secondsOf(std::string_view milliseconds) {
  return milliseconds.empty() ? ""
                              : std::to_string(std::atof(std::string(milliseconds).c_str()) / 1000);
}

}  // namespace

std::string routeStatistics(std::string_view listed,
                            const std::map<std::string, RouteNames>& names) {
  Family requests{routeRequestCount}, inFlight{routeInFlight}, errors{routeErrors},
      latency{routeLatency};
  Family underWay{routeUnderWay}, faults{routeFaults}, taken{routeTaken};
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
    inFlight.add(route, value("scur"));
    errors.add(route + ",kind=\"connection\"", value("econ"));
    errors.add(route + ",kind=\"response\"", value("eresp"));
    latency.add(route, secondsOf(value("ttime")));
  }
  return requests.text() + underWay.text() + faults.text() + taken.text() + inFlight.text() +
         errors.text() + latency.text();
}

std::string certificateStatistics(const std::vector<Certificate>& certificates) {
  Family ends{certificateExpiry};
  for (const Certificate& each : certificates)
    ends.add("name=" + inQuotes(each.name) + ",digest=" + inQuotes(each.digest.substr(0, 12)),
             std::to_string(each.until));
  return ends.text();
}

std::vector<base::MetricFamily> statisticsFamilies() {
  return {routeRequestCount, routeInFlight, routeErrors, routeLatency,
          routeUnderWay,     routeFaults,   routeTaken,  certificateExpiry};
}

}  // namespace ingress
