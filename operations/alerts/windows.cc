#include "operations/alerts/windows.h"

#include <algorithm>
#include <utility>

namespace alerts {
namespace {

constexpr size_t maxFailuresCounted = 100;  // for each ID
constexpr int64_t maxSampleGap = 30;        // seconds; a rate says nothing about a longer time

}  // namespace

void FailureWindow::add(const std::string& id, const std::string& failure, int64_t time) {
  std::map<std::string, int64_t>& failures = failures_[id];
  failures.emplace(failure, time);
  if (failures.size() > maxFailuresCounted)
    failures.erase(
        std::ranges::min_element(failures, {}, [](const auto& each) { return each.second; }));
}

void FailureWindow::forgetBefore(int64_t time) {
  for (auto& [id, failures] : failures_)
    std::erase_if(failures, [time](const auto& each) { return each.second < time; });
  std::erase_if(failures_, [](const auto& each) { return each.second.empty(); });
}

std::map<std::string, size_t> FailureWindow::counts() const {
  std::map<std::string, size_t> counts;
  for (const auto& [id, failures] : failures_) counts[id] = failures.size();
  return counts;
}

void RequestWindow::add(const monitoring::Sample& sample) {
  if (sample.time < last_) *this = {};  // the clock was set back
  if (first_ == 0) first_ = last_ = sample.time;
  const auto length =
      static_cast<double>(std::min(sample.time - std::exchange(last_, sample.time), maxSampleGap));
  for (const monitoring::RouteUsage& route : sample.routes) {
    if (route.requests * length > 0)
      counts_.push_back(
          {sample.time, route.name, {route.requests * length, route.errors * length}});
  }
  while (!counts_.empty() && counts_.front().time <= last_ - routeWindow) counts_.pop_front();
}

std::map<std::string, RouteFacts> RequestWindow::totals() const {
  std::map<std::string, RouteFacts> totals;
  for (const Count& each : counts_) {
    totals[each.route].requests += each.counted.requests;
    totals[each.route].errors += each.counted.errors;
  }
  return totals;
}

}  // namespace alerts
