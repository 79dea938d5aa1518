#pragma once

// Which servers a route has, and their weights. Internal to balance_plan.h. Pure.

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ingress/routing/balance_plan.h"

namespace ingress {

// One that may take the requests of a service.
struct Member {
  const Served* container;
  Server server;
  // Those of one group get its share together, whatever they weigh beside those of others.
  std::string_view group = {};
  uint64_t share = 100;
};

// The members of all services. What it is made of must outlive it.
class Members {
 public:
  Members(const AllServed& all, const HostAddresses& addresses);

  // Of a weighted service those of its parts.
  std::vector<Member> of(const labels::RoutedService& service) const;
  // Whether or not their addresses are known.
  const std::set<std::string>& externalHosts() const { return externalHosts_; }
  // Why containers were left out of services, by the service's name; see route_access.h.
  const std::map<std::string, std::string>& refusals() const { return refusals_; }

 private:
  void add(const labels::RoutedService& service, const AllServed::value_type& container);
  void addTargets(const labels::RoutedService& service, const Served& definer,
                  const AllServed& all);

  const HostAddresses& addresses_;
  std::unordered_map<std::string_view, std::vector<Member>> byService_;
  std::set<std::string> externalHosts_;
  std::map<std::string, std::string> refusals_;
};

// Those that this node is to send requests to, each once.
std::vector<Server> chooseServers(std::vector<Member> members, labels::Locality locality);

}  // namespace ingress
