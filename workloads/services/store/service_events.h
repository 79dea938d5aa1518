#pragma once

// Events of services, secrets, configs and nodes (GET /events, scope swarm), which no engine has to
// tell: made on each node of what it hears of them. As engines do, it remembers the last few.

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "base/task.h"
#include "docker/filtered_query.h"
#include "workloads/services/store/service_directory.h"

namespace services {

struct ServiceEvent {
  uint64_t number = 0;  // each has one more than the one before
  Instant at{0};
  std::string type;  // "service", "secret", "config", "node"
  std::string action;
  std::string id;
  std::map<std::string, std::string> attributes;  // name, and of an update what has changed
  std::string scope = "swarm";
};
// A line of the stream, without its end.
std::string shown(const ServiceEvent& event);
// Whether the filters let it through.
bool passes(const docker::FilteredQuery& query, const ServiceEvent& event);

class ServiceEvents {
 public:
  explicit ServiceEvents(ServiceDirectory& directory);
  ServiceEvents(const ServiceEvents&) = delete;
  ServiceEvents& operator=(const ServiceEvents&) = delete;

  // The oldest first. Valid until the next change.
  const std::deque<ServiceEvent>& all() const { return events_; }
  // One that has just happened.
  void add(ServiceEvent event);
  // Fired after each one.
  base::Event& changed() { return changed_; }

 private:
  void learn(const ServiceDirectory::Change& change);

  std::deque<ServiceEvent> events_;
  uint64_t number_ = 0;
  base::Event changed_;
};

}  // namespace services
