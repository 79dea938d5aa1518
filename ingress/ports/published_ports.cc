#include "ingress/ports/published_ports.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/catalog/global_labels.h"
#include "cluster/catalog/moving_name.h"
#include "docker/joined_ports.h"
#include "docker/loopback_address.h"
#include "docker/short_id.h"
#include "labels/decode.h"
#include "labels/words.h"

namespace ingress {
namespace {

// A container that has a certain port.
struct Holder {
  const std::string* id;
  const cluster::NodeId* host;
  const Publication* what;
  std::optional<MeshTarget> joined;  // where it is reached, if its engine does not have the port
  bool isRelayed = false;            // its host passes IPv6 connections on to its IPv4 address
  // Who was first.
  bool operator<(const Holder& other) const {
    return std::tie(what->created, *id) < std::tie(other.what->created, *other.id);
  }
};

// A host that is down counts only where no other has the port: it may be its droverd alone that is
// away. `isUp` tells of an element of `hosts`.
template <typename Hosts, typename IsUp>
void preferUp(Hosts& hosts, const IsUp& isUp) {
  if (std::any_of(hosts.begin(), hosts.end(), isUp))
    std::erase_if(hosts, [&](const auto& each) { return !isUp(each); });
}

// Those that are not well count only where none is, as for names.
void keepBest(std::vector<Holder>& holders) {
  std::erase_if(holders, [](const Holder& each) { return each.what->isPaused; });
  auto standing = [](const Holder& each) {
    return each.what->isWell ? (each.what->isSuccessor ? 1 : 2) : 0;
  };
  int best = 0;
  for (const Holder& each : holders) best = std::max(best, standing(each));
  std::erase_if(holders, [&](const Holder& each) { return standing(each) < best; });
}

// None if others have nothing to answer for this host.
Targets targetsOf(std::vector<Holder> holders, const cluster::NodeId& self) {
  const Publication& first = *std::min_element(holders.begin(), holders.end())->what;
  auto isOthers = [&](const Holder& each) { return each.what->service != first.service; };
  bool isTaken = std::any_of(holders.begin(), holders.end(), [&](const Holder& each) {
    return *each.host == self && isOthers(each);
  });
  if (isTaken || first.onHost) return {};
  std::erase_if(holders, isOthers);
  keepBest(holders);
  Targets targets;
  targets.isChosenBySource = first.isChosenBySource;
  targets.keepsSource = first.keepsSource;
  const auto isHere = [&](const Holder& each) { return *each.host == self; };
  if (first.prefersLocal && std::ranges::any_of(holders, isHere))
    std::erase_if(holders, std::not_fn(isHere));
  for (const Holder& each : holders) {
    if (each.joined) {
      targets.joined.insert(*each.joined);
    } else if (isHere(each)) {
      targets.isRelayed = each.isRelayed && (targets.isRelayed || !targets.here);
      targets.here = true;
    } else {
      targets.others.insert(*each.host);
    }
  }
  return targets;
}

}  // namespace

bool keepsClientAddresses(const catalog::ContainerFacts& facts) {
  const std::string* source = catalog::findLabel(facts.labels, "io.drover.publish.source");
  return !source || !labels::equalIgnoringCase(labels::trimmed(*source), "nat");
}

std::map<Port, uint16_t> joinedPorts(const catalog::ContainerFacts& facts) {
  std::map<Port, uint16_t> joined;
  for (const catalog::HostPort& each : facts.ports) {
    const std::optional<uint16_t> number = docker::joinedPortOf(each.ip);
    if (!number || (each.protocol != "tcp" && each.protocol != "udp")) continue;
    joined[{32, each.protocol, *number}] = each.inner;
    if (!docker::isJoinedWithoutIpv6(each.ip)) joined[{128, each.protocol, *number}] = each.inner;
  }
  return joined;
}

Publication publicationOf(std::string_view id, const catalog::ContainerFacts& facts) {
  Publication publication;
  bool serves = facts.state == "running" || facts.state == "paused";
  if (!serves || facts.isOnHostNetwork) return publication;
  for (const catalog::HostPort& each : facts.ports) {
    bool isV6 = each.ip == "::";
    bool isShared = (isV6 || each.ip.empty() || each.ip == "0.0.0.0") &&
                    (each.protocol == "tcp" || each.protocol == "udp");
    if (!isShared) continue;
    const Port port{isV6 ? 128 : 32, each.protocol, each.port};
    publication.ports.insert(port);
    const auto isSame = [&each](const catalog::HostPort& asked) {
      return asked.port == each.port && asked.protocol == each.protocol &&
             !docker::isLoopbackAddress(asked.ip);
    };
    if (std::ranges::none_of(facts.reserves.ports, isSame)) publication.chosen.insert(port);
  }
  publication.joined = joinedPorts(facts);
  for (const auto& [port, inner] : publication.joined) publication.ports.insert(port);
  if (publication.ports.empty()) return publication;
  labels::Labels given(facts.labels.begin(), facts.labels.end());
  labels::Policy policy = labels::decode(std::move(given)).policy;
  publication.service = policy.identity.fullService();
  std::string_view name = facts.names.empty() ? std::string_view() : facts.names.front();
  std::optional<catalog::MovingName> moving = catalog::parseMovingName(name);
  publication.isSuccessor = moving.has_value();
  if (publication.service.empty())
    publication.service = moving ? moving->shortId : std::string(docker::shortId(id));
  // An original and its copies are one service, whatever Compose calls the original.
  std::optional<catalog::GlobalMark> global = catalog::globalMark(facts.labels, name);
  if (global) publication.service = global->group.empty() ? std::string(id) : global->group;
  publication.created = facts.created;
  publication.isWell = facts.health.empty() || facts.health == "healthy";
  publication.isPaused = facts.state == "paused";
  // What an engine publishes of a task was asked for with mode=host.
  publication.onHost =
      policy.publishesOnHost || (policy.isTask && !policy.labels.contains("io.drover.publish"));
  publication.isChosenBySource = policy.isChosenBySource;
  publication.keepsSource = keepsClientAddresses(facts);
  publication.prefersLocal = policy.prefersLocal || global.has_value();
  return publication;
}

SharedPorts sharedPorts(const Publications& all, const cluster::NodeId& self,
                        const std::set<cluster::NodeId>& up, const FindTarget& find) {
  std::map<Port, std::vector<Holder>> byPort;
  for (const auto& [id, published] : all) {
    const auto& [host, publication] = published;
    for (const Port& port : publication.ports) {
      const auto joined = publication.joined.find(port);
      const bool isJoined = joined != publication.joined.end();
      const std::optional<MeshTarget> target =
          isJoined ? find(id, joined->second, port.bits) : std::nullopt;
      const bool isRelayed = isJoined && !target && port.bits == 128 && port.protocol == "tcp" &&
                             find(id, joined->second, 32);
      if (target || !isJoined || isRelayed)
        byPort[port].push_back({&id, &host, &publication, target, isRelayed});
    }
  }
  SharedPorts shared;
  for (auto& [port, holders] : byPort) {
    preferUp(holders, [&](const Holder& each) { return up.contains(*each.host); });
    Targets targets = targetsOf(std::move(holders), self);
    if (!targets.others.empty() || !targets.joined.empty() || targets.isRelayed)
      shared.emplace(port, std::move(targets));
  }
  return shared;
}

PortHolders portHolders(const Publications& all, const std::set<cluster::NodeId>& up,
                        const cluster::NodeId& self) {
  PortHolders holders;
  for (const auto& [id, published] : all) {
    const auto& [host, publication] = published;
    for (const Port& port : publication.ports) {
      if (host != self || !publication.joined.contains(port)) holders[port].insert(host);
    }
  }
  for (auto& [port, hosts] : holders) {
    if (port.protocol == "udp")
      preferUp(hosts, [&](const cluster::NodeId& each) { return up.contains(each); });
  }
  return holders;
}

}  // namespace ingress
