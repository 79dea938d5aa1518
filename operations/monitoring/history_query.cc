#include "operations/monitoring/history_query.h"

#include <algorithm>
#include <span>

#include "base/api_error.h"
#include "base/duration.h"

namespace monitoring {
namespace {

constexpr std::string_view subjectNames[] = {"node", "container", "service", "stack", "route"};

// Containers have all but the last.
constexpr Metric resourceMetrics[] = {{"cpu", "cores", slot::cpu},
                                      {"memory", "bytes", slot::memory},
                                      {"network-in", "bytes/s", slot::networkIn},
                                      {"network-out", "bytes/s", slot::networkOut},
                                      {"disk-read", "bytes/s", slot::diskRead},
                                      {"disk-write", "bytes/s", slot::diskWrite},
                                      {"disk", "bytes", slot::disk}};
constexpr Metric routeMetrics[] = {{"requests", "requests/s", slot::requests},
                                   {"errors", "requests/s", slot::errors},
                                   {"latency", "seconds", slot::latency}};

constexpr size_t maxParameterBytes = 256;
constexpr int64_t latestTime = 9'000'000'000;  // its nanoseconds fit into 63 bits
constexpr int64_t maxStep = 1000 * daySeconds;
constexpr int64_t defaultEvents = 200;
// The time that every node is given to take the newest sample, so that no sum is partial.
constexpr int64_t samplingDelay = 2;

[[noreturn]] void rejectQuery(const std::string& why) {
  throw base::ApiError(400, why);
}

void checkParameters(const docker::Query& query) {
  if (!query.fault.empty()) rejectQuery(query.fault);
  for (const auto& [name, value] : query.parameters) {
    if (value.size() > maxParameterBytes)
      rejectQuery("a query parameter is longer than " + std::to_string(maxParameterBytes) +
                  " bytes");
  }
}

std::span<const Metric> metricsOf(Subject subject) {
  if (subject == Subject::route) return routeMetrics;
  return {resourceMetrics, std::size(resourceMetrics) - (subject == Subject::node ? 0 : 1)};
}

Metric findMetric(Subject subject, std::string_view name) {
  std::string known;
  for (const Metric& each : metricsOf(subject)) {
    if (each.name == name) return each;
    known.append(known.empty() ? "" : ", ").append(each.name);
  }
  rejectQuery("a " + std::string(subjectNames[static_cast<size_t>(subject)]) + " has no metric \"" +
              std::string(name) + "\"; use one of " + known);
}

HistoryQuery parseSelection(const docker::Query& query) {
  checkParameters(query);
  HistoryQuery parsed;
  for (size_t i = 0; i < std::size(subjectNames); i++) {
    if (!query.has(subjectNames[i])) continue;
    if (!parsed.name.empty())
      rejectQuery("specify only one of node, container, service, stack and route");
    parsed.subject = static_cast<Subject>(i);
    parsed.name = query.value(subjectNames[i]);
    if (parsed.name.empty()) rejectQuery(std::string(subjectNames[i]) + " must not be empty");
  }
  const std::string names = query.value("metric");
  for (size_t at = 0; at < names.size();) {
    const size_t comma = std::min(names.find(',', at), names.size());
    const Metric metric =
        findMetric(parsed.subject, std::string_view(names).substr(at, comma - at));
    if (std::ranges::find(parsed.metrics, metric.name, &Metric::name) == parsed.metrics.end())
      parsed.metrics.push_back(metric);
    at = comma + 1;
  }
  const std::span<const Metric> all = metricsOf(parsed.subject);
  if (names.empty()) parsed.metrics.assign(all.begin(), all.end());
  return parsed;
}

int64_t timeParameter(const docker::Query& query, const std::string& name, int64_t now,
                      int64_t otherwise) {
  const std::string text = query.value(name);
  const std::optional<int64_t> time = text.empty() ? otherwise : base::parseTime(text, now);
  if (!time)
    rejectQuery("invalid " + name + " \"" + text +
                "\": use Unix seconds, a date, or a duration such as 30m");
  return std::clamp<int64_t>(*time, 0, latestTime);
}

int64_t numberParameter(const docker::Query& query, const std::string& name, int64_t min,
                        int64_t max) {
  const std::optional<int64_t> number = query.number(name);
  if (!number || *number < min || *number > max)
    rejectQuery(name + " must be a number from " + std::to_string(min) + " to " +
                std::to_string(max));
  return *number;
}

int64_t stepParameter(const docker::Query& query) {
  const std::string text = query.value("step");
  if (text.find_first_not_of("0123456789") == text.npos)
    return numberParameter(query, "step", 0, maxStep);
  const std::optional<std::chrono::milliseconds> step = base::parseLongDuration(text);
  if (!step) rejectQuery("invalid step \"" + text + "\": use seconds, or a duration such as 5m");
  return std::min<int64_t>(step->count() / 1000, maxStep);
}

int64_t roundedStep(int64_t step, int64_t age) {
  int64_t width = sampleSeconds;
  if (age > recentSeconds + minuteTier.width || step > minuteTier.width) width = minuteTier.width;
  if (age + step > minuteTier.retention) width = quarterTier.width;
  return roundDown(std::max<int64_t>(step, 1) + width - 1, width);
}

}  // namespace

bool HistoryQuery::selects(const SeriesKey& key) const {
  if (subject == Subject::node) return key.kind == SeriesKind::node;
  if (subject == Subject::service) return key.service == name;
  if (subject == Subject::stack) return key.stack == name;
  if (subject == Subject::route) return key.kind == SeriesKind::route && key.name == name;
  return key.kind == SeriesKind::container && key.name == seriesNameOf(name);
}

HistoryQuery parseHistoryQuery(const docker::Query& query, int64_t now) {
  HistoryQuery parsed = parseSelection(query);
  int64_t until = timeParameter(query, "until", now, now);
  const int64_t since = timeParameter(query, "since", now, until - recentSeconds);
  if (since > until) rejectQuery("since must not be later than until");
  until = std::max(since, std::min(until, now - samplingDelay));
  // Rounding the start down can add a point.
  const int64_t finestStep = (until - since) / (maxPoints - 1) + 1;
  parsed.step = roundedStep(std::max(stepParameter(query), finestStep), now - since);
  parsed.start = roundDown(since, parsed.step);
  parsed.points = (until - parsed.start) / parsed.step + 1;
  return parsed;
}

std::string encodeForPeer(const HistoryQuery& query) {
  docker::Query encoded;
  if (!query.name.empty())
    encoded.add(std::string(subjectNames[static_cast<size_t>(query.subject)]), query.name);
  std::string metrics;
  for (const Metric& each : query.metrics)
    metrics.append(metrics.empty() ? "" : ",").append(each.name);
  encoded.add("metric", metrics);
  encoded.add("start", std::to_string(query.start));
  encoded.add("step", std::to_string(query.step));
  encoded.add("points", std::to_string(query.points));
  return encoded.text();
}

HistoryQuery parsePeerQuery(const docker::Query& query) {
  HistoryQuery parsed = parseSelection(query);
  parsed.start = numberParameter(query, "start", 0, latestTime);
  parsed.step = numberParameter(query, "step", sampleSeconds, maxStep);
  parsed.points = numberParameter(query, "points", 1, maxPoints);
  return parsed;
}

EventQuery parseEventQuery(const docker::Query& query, int64_t now) {
  checkParameters(query);
  EventQuery parsed{timeParameter(query, "since", now, 0),
                    timeParameter(query, "until", now, latestTime), defaultEvents};
  if (parsed.since > parsed.until) rejectQuery("since must not be later than until");
  if (!query.value("limit").empty()) parsed.limit = numberParameter(query, "limit", 1, maxEvents);
  return parsed;
}

std::string encodeForPeer(const EventQuery& query) {
  return "since=" + std::to_string(query.since) + "&until=" + std::to_string(query.until) +
         "&limit=" + std::to_string(query.limit);
}

}  // namespace monitoring
