#include "ingress/ports/container_ports.h"

#include <utility>

#include "base/fault.h"
#include "base/json.h"
#include "docker/container_address.h"
#include "ingress/ports/default_route.h"

namespace ingress {

ContainerPorts::ContainerPorts(Parts parts)
    : parts_(parts),
      tasks_(base::tellFaults(parts.log, "routing mesh ports")),
      protection_(parts_,
                  {.name = "backend-protection",
                   .runsOn = catalog::RunsOn::demand,
                   .delay = std::chrono::seconds(2)},
                  [this] { return reconcileProtection(); }) {
  if (!parts_.isOn) return;
  parts_.restrictions.listeners.emplace_back([this] { protection_.wake(); });
  parts_.state.listen({nullptr, [this](std::string_view json) { event(json); }, nullptr});
}

void ContainerPorts::follow(catalog::RecordFeed& feed) {
  if (!parts_.isOn) return;
  feed.on(catalog::containerKind,
          {[this](const auto& record) {
             giveWay(record.value);
             if (parts_.restrictions.hasDeployers) protection_.wake();
             if (record.owner != parts_.nodes.self()) return;
             Own& own = own_[record.name];
             const std::string* service =
                 catalog::findLabel(record.value.labels, overlay::serviceLabel);
             if (service) own.service = *service;
             bool isRunning = record.value.state == "running";
             bool isOther = learnTargeted(record.name, own);
             for (const auto& [port, inner] : joinedPorts(record.value))
               isOther = own.joined.insert(inner).second || isOther;
             if (std::exchange(own.isRunning, isRunning) != isRunning || isOther)
               changed(record.name, own);
           },
           [this](const cluster::NodeId& owner, const std::string& name) {
             setTargets(name, {});
             if (parts_.restrictions.hasDeployers) protection_.wake();
             auto known = own_.find(name);
             if (owner != parts_.nodes.self() || known == own_.end()) return;
             close(name, known->second);
             own_.erase(known);
           }});
  feed.on(exposureKind, {[this](const auto& record) {
            setTargets(record.name, record.value.ofOthers);
            if (record.owner != parts_.nodes.self()) return;
            Own& own = own_[record.name];
            std::set<uint16_t> ports = ingress::portsOf(record.value);
            if (std::exchange(own.ports, ports) != ports) changed(record.name, own);
          }});
  feed.onMembership({[](const cluster::Endpoint&) {},
                     [this] {
                       tasks_.cancelAll();
                       own_.clear();
                       targets_.clear();
                       table_.clear();
                       published_.clear();
                     }});
}

base::Task<> ContainerPorts::settled() {
  constexpr base::milliseconds limit(3'000);
  bool isOver = false;
  base::Timer deadline(parts_.loop);
  deadline.start(limit, [this, &isOver] {
    isOver = true;
    tasks_.taskEnded().fire();
  });
  while (!tasks_.empty() && !isOver) co_await tasks_.taskEnded().wait();
}

void ContainerPorts::setTargets(const std::string& container, std::vector<TargetPort> ports) {
  if (targets_.erase(container) == 0 && ports.empty()) return;
  if (!ports.empty()) targets_.emplace(container, std::move(ports));
  for (auto& [id, own] : own_) {
    if (learnTargeted(id, own)) changed(id, own);
  }
}

// Whether they are others than before.
bool ContainerPorts::learnTargeted(const std::string& container, Own& own) const {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(container).entry;
  std::set<uint16_t> ports;
  for (const auto& [by, all] : targets_) {
    for (const TargetPort& each : all) {
      if (entry && each.target.means(entry->second.names, entry->second.labels))
        ports.insert(each.port);
    }
  }
  return std::exchange(own.targeted, ports) != ports;
}

uint16_t ContainerPorts::meshPortOf(const std::string& container, uint16_t port) const {
  auto own = own_.find(container);
  if (own == own_.end()) return 0;
  auto number = own->second.reach.find(port);
  return number == own->second.reach.end() ? 0 : number->second;
}

// One that is started anew, or joins a network, may have another address.
void ContainerPorts::event(std::string_view text) {
  bool mayConcernUs = text.find("\"start\"") != text.npos || text.find("\"network\"") != text.npos;
  if (own_.empty() || !mayConcernUs) return;
  const rapidjson::Document json = base::parseJson(text);
  const rapidjson::Value* actor = base::member(json, "Actor");
  const rapidjson::Value* attributes = actor ? base::member(*actor, "Attributes") : nullptr;
  if (!attributes) return;
  bool isOfNetwork = base::text(json, "Type") == "network";
  std::string_view container =
      isOfNetwork ? base::text(*attributes, "container") : base::text(*actor, "ID");
  auto own = own_.find(container);
  if (own != own_.end()) changed(own->first, own->second);
}

void ContainerPorts::setServicePorts(std::map<std::string, std::set<uint16_t>> ports) {
  std::map<std::string, std::set<uint16_t>> before = std::exchange(ofServices_, std::move(ports));
  for (auto& [container, own] : own_) {
    if (!own.service.empty() && before[own.service] != portsOfService(own.service))
      changed(container, own);
  }
}

std::set<uint16_t> ContainerPorts::portsOfService(const std::string& service) const {
  auto known = ofServices_.find(service);
  return known == ofServices_.end() ? std::set<uint16_t>() : known->second;
}

std::set<uint16_t> ContainerPorts::portsOf(const Own& own) const {
  std::set<uint16_t> ports = portsOfService(own.service);
  ports.insert(own.ports.begin(), own.ports.end());
  ports.insert(own.targeted.begin(), own.targeted.end());
  ports.insert(own.joined.begin(), own.joined.end());
  return ports;
}

void ContainerPorts::changed(const std::string& container, Own& own) {
  if (own.isRunning && !portsOf(own).empty()) {
    begin(container, own);
  } else {
    close(container, own);
  }
}

void ContainerPorts::begin(const std::string& container, Own& own) {
  own.attempt = ++attempts_;
  tasks_.spawn(open(container, own.attempt));
}

base::Task<> ContainerPorts::open(std::string container, uint64_t attempt) {
  const cluster::Node here = catalog::NodeClient::here();
  auto current = [&]() -> Own* {
    auto own = own_.find(container);
    return own != own_.end() && own->second.attempt == attempt ? &own->second : nullptr;
  };
  catalog::NodeReply reply = co_await parts_.nodeClient.inspect(here, container);
  if (std::string joined = docker::addressOf(reply.body).joins; !joined.empty())
    reply = co_await parts_.nodeClient.inspect(here, std::move(joined));
  const std::string found = docker::addressOf(reply.body).address;
  const std::optional<overlay::Address> gateway =
      defaultGatewayOf(docker::firstProcessOf(reply.body));
  const std::optional<overlay::Address> routed =
      gateway ? addressBehind(*gateway, reply.body) : std::nullopt;
  const std::optional<overlay::Address> address = routed ? routed : overlay::Address::parse(found);
  Own* own = current();
  // What listens on the host itself, or has an address of IPv6 alone, is its host's to reach.
  bool isReached = address && address->bits == 32 && found != "127.0.0.1";
  if (!own || !isReached) co_return;
  Reach reach = table_.set(container, *address, portsOf(*own),
                           [this](uint16_t number) { return published_.contains(number); });
  if (reach.size() < portsOf(*own).size())
    parts_.log.warn("some ports of a container are unreachable",
                    {{"container", container}, {"reason", "this node has no mesh port left"}});
  own->unrouted = routed ? std::nullopt : address;
  tellPorts();
  std::vector<std::string> one{container};
  const std::map<std::string, bool> judged = co_await areProtected(std::move(one));
  co_await parts_.ports.settled();
  own = current();
  if (!own || own->reach == reach) co_return;
  own->reach = std::move(reach);
  own->isProtected = judged.empty() || judged.begin()->second;
  if (judged.empty()) protection_.wake();
  publish(container, *own);
}

base::Task<std::map<std::string, bool>> ContainerPorts::areProtected(
    std::vector<std::string> containers) {
  const catalog::Restrictions& restrictions = parts_.restrictions;
  if (restrictions.hasDeployers && restrictions.protectedObjects)
    co_return co_await restrictions.protectedObjects->areProtected(std::move(containers));
  std::map<std::string, bool> none;
  for (std::string& each : containers) none[std::move(each)] = false;
  co_return none;
}

// A container's protection also depends on other objects, such as the rest of its project.
base::Task<> ContainerPorts::reconcileProtection() {
  std::vector<std::string> reached;
  for (const auto& [container, own] : own_) {
    if (!own.reach.empty()) reached.push_back(container);
  }
  if (parts_.restrictions.hasDeployers) protection_.wakeAfter(std::chrono::seconds(30));
  const std::map<std::string, bool> judged = co_await areProtected(std::move(reached));
  for (const auto& [container, isProtected] : judged) {
    const auto own = own_.find(container);
    if (own != own_.end() && !own->second.reach.empty() &&
        std::exchange(own->second.isProtected, isProtected) != isProtected)
      publish(container, own->second);
  }
}

void ContainerPorts::publish(const std::string& container, const Own& own) {
  parts_.records.put(std::string(reachKind.prefix) + container,
                     encode(Reached{own.reach, own.isProtected}));
}

void ContainerPorts::close(const std::string& container, Own& own) {
  own.attempt = ++attempts_;
  if (own.reach.empty()) return;
  own.reach.clear();
  table_.remove(container);
  own.unrouted.reset();
  tellPorts();
  parts_.records.erase(std::string(reachKind.prefix) + container);
}

void ContainerPorts::tellPorts() {
  std::set<overlay::Address> unrouted;
  for (const auto& [container, own] : own_) {
    if (own.unrouted) unrouted.insert(*own.unrouted);
  }
  parts_.ports.setMeshPorts(table_.all(), std::move(unrouted));
}

// A container publishes one of our numbers, and is asked for that by other hosts.
void ContainerPorts::giveWay(const catalog::ContainerFacts& other) {
  for (const catalog::HostPort& each : other.ports) {
    if (each.port < MeshPortTable::first || !published_.insert(each.port).second) continue;
    for (auto& [container, own] : own_) {
      for (const auto& [port, number] : own.reach) {
        if (number != each.port) continue;
        begin(container, own);
        break;
      }
    }
  }
}

}  // namespace ingress
