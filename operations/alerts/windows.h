#pragma once

// Counts of the last minutes, for the rules crash-loop and route-errors. Times are seconds since
// 1970. Pure.

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "operations/alerts/facts.h"
#include "operations/monitoring/usage.h"

namespace alerts {

inline constexpr int64_t crashWindow = 600, routeWindow = 300;  // seconds

// The failures of services or of containers, by their ID.
class FailureWindow {
 public:
  // A failure that is reported again under the same name counts once.
  void add(const std::string& id, const std::string& failure, int64_t time);
  void forgetBefore(int64_t time);
  std::map<std::string, size_t> counts() const;

 private:
  std::map<std::string, std::map<std::string, int64_t>> failures_;
};

// The requests to each route on this node.
class RequestWindow {
 public:
  // The sample's rates count for the time since the previous one.
  void add(const monitoring::Sample& sample);
  std::map<std::string, RouteFacts> totals() const;
  // Returns whether the samples span the whole window.
  bool isFull() const { return last_ - first_ >= routeWindow; }

 private:
  struct Count {
    int64_t time;
    std::string route;
    RouteFacts counted;
  };
  std::deque<Count> counts_;
  int64_t first_ = 0, last_ = 0;
};

}  // namespace alerts
