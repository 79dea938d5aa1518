#include "ingress/routing/route_servers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "ingress/routing/route_access.h"

namespace ingress {
namespace {

using Standing = Served::Standing;

// Gives each group its share.
void divide(std::vector<Member>& members) {
  constexpr uint64_t precision = 1'000'000;
  std::map<std::string_view, uint64_t> sums;
  for (const Member& each : members) sums[each.group] += each.server.weight;
  if (sums.size() < 2) return;
  uint64_t most = 1;
  for (Member& each : members) {
    uint64_t& weight = each.server.weight;
    weight = weight * each.share * precision / std::max<uint64_t>(sums[each.group], 1);
    most = std::max(most, weight);
  }
  for (Member& each : members) {
    uint64_t& weight = each.server.weight;
    if (weight) weight = std::max<uint64_t>(weight * labels::maxWeight / most, 1);
  }
}

}  // namespace

Members::Members(const AllServed& all, const HostAddresses& addresses) : addresses_(addresses) {
  for (const auto& container : all) {
    if (container.second.standing == Standing::out) continue;
    for (const labels::RoutedService& service : container.second.routes.services) {
      if (service.target.empty()) {
        add(service, container);
      } else {
        addTargets(service, container.second, all);
      }
    }
  }
}

void Members::addTargets(const labels::RoutedService& service, const Served& definer,
                         const AllServed& all) {
  std::vector<const AllServed::value_type*> targets;
  const Served* protectedTarget = nullptr;
  for (const auto& each : all) {
    const catalog::ContainerFacts* facts = each.second.facts;
    if (!facts || !service.target.means(facts->names, facts->labels)) continue;
    if (!mayRouteTo(definer, each.second)) {
      refusals_[service.name] = whyNoRouteTo(definer, each.second);
      continue;
    }
    targets.push_back(&each);
    if (each.second.isProtected && !each.second.isMembers) protectedTarget = &each.second;
  }
  for (const AllServed::value_type* each : targets) {
    if (!protectedTarget || mayRouteTo(each->second, *protectedTarget)) {
      add(service, *each);
    } else {
      refusals_[service.name] = "a member's container " + each->second.name +
                                " cannot share the requests of the protected container " +
                                protectedTarget->name;
    }
  }
}

void Members::add(const labels::RoutedService& service, const AllServed::value_type& container) {
  const Served& served = container.second;
  if (served.standing == Standing::out || served.share == 0) return;
  auto addServer = [&](std::string id, const std::string& address, uint16_t port) {
    Server server{std::move(id), address, port, served.weight.value_or(service.weight),
                  served.standing == Standing::stopping};
    byService_[service.name].push_back({&served, std::move(server), served.service, served.share});
  };
  const std::vector<std::string> hosts =
      service.host.empty() ? served.external : std::vector{service.host};
  for (const std::string& host : hosts) {
    externalHosts_.insert(host);
    auto known = addresses_.find(host);
    if (known == addresses_.end()) continue;
    for (const std::string& each : known->second)
      addServer(each + ":" + std::to_string(service.port), each, service.port);
  }
  auto port = served.reach.find(service.port);
  if (hosts.empty() && port != served.reach.end() && !served.address.empty())
    addServer(container.first, served.address, port->second);
}

std::vector<Member> Members::of(const labels::RoutedService& service) const {
  auto named = [this](std::string_view name) {
    auto found = byService_.find(name);
    return found == byService_.end() ? std::vector<Member>() : found->second;
  };
  if (service.weighted.empty()) return named(service.name);
  std::vector<Member> all;
  for (const auto& [name, share] : service.weighted) {
    if (share == 0) continue;
    for (Member& each : named(name))
      all.push_back({each.container, std::move(each.server), name, share});
  }
  return all;
}

std::vector<Server> chooseServers(std::vector<Member> members, labels::Locality locality) {
  auto isReady = [](const Member& each) {
    return each.container->standing == Standing::ready && each.server.weight > 0;
  };
  auto isReadyHere = [&](const Member& each) { return each.container->isHere && isReady(each); };
  bool hasReady = std::any_of(members.begin(), members.end(), isReady);
  bool staysHere = locality == labels::Locality::onlyLocal ||
                   (locality == labels::Locality::preferLocal &&
                    std::any_of(members.begin(), members.end(), isReadyHere));
  std::erase_if(members, [&](const Member& each) {
    return (hasReady && each.container->standing == Standing::doubtful) ||
           (staysHere && !each.container->isHere);
  });
  // Several containers may name the same server.
  auto idOf = [](const Member& each) -> const std::string& { return each.server.container; };
  auto isBefore = [&](const Member& a, const Member& b) { return idOf(a) < idOf(b); };
  if (!std::is_sorted(members.begin(), members.end(), isBefore))
    std::stable_sort(members.begin(), members.end(), isBefore);
  members.erase(std::unique(members.begin(), members.end(),
                            [&](const Member& a, const Member& b) { return idOf(a) == idOf(b); }),
                members.end());
  divide(members);
  std::vector<Server> servers;
  servers.reserve(members.size());
  for (Member& each : members) servers.push_back(std::move(each.server));
  return servers;
}

}  // namespace ingress
