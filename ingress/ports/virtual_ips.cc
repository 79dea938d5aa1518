#include "ingress/ports/virtual_ips.h"

#include <algorithm>
#include <string_view>

namespace ingress {
namespace {

void addTo(std::string& list, const std::string& element) {
  list.append(list.empty() ? "" : ", ").append(element);
}

std::string chainFor(const overlay::Address& service) {
  std::string name = "vip_" + service.text();
  std::replace(name.begin(), name.end(), '.', '_');
  std::replace(name.begin(), name.end(), ':', '_');
  return name;
}

// A host that is down counts only where no other has a task: it may be its droverd alone that is
// away.
VirtualService virtualService(const Answerers& answerers, const overlay::Network& network, int bits,
                              const ServiceTasks& tasks, const std::set<cluster::NodeId>& up) {
  VirtualService service;
  std::map<overlay::Address, std::string> answering, onOthers;  // and whose they are
  for (const auto& [container, task] : tasks) {
    auto answerer = answerers.find(task.service);
    if (answerer == answerers.end()) continue;
    auto address = std::find_if(
        task.addresses.begin(), task.addresses.end(),
        [&](const auto& each) { return each.first == network.name && each.second.bits == bits; });
    // What a node says of others' addresses is not believed.
    if (address == task.addresses.end() || network.ownerOf(address->second) != task.host) continue;
    service.standing.insert(address->second);
    if (answerer->second == 0) continue;
    service.isChosenBySource = service.isChosenBySource || task.isChosenBySource;
    if (task.isWell)
      (up.contains(task.host) ? answering : onOthers).emplace(address->second, task.service);
  }
  service.tasks = weightsOf(answering.empty() ? onOthers : answering, answerers);
  return service;
}

std::string spreadOver(const VirtualService& service, int bits) {
  std::vector<Share> shares;
  for (const auto& [address, weight] : service.tasks)
    shares.push_back({"dnat to " + address.text(), weight});
  return spreadRules(shares, service.isChosenBySource, bits);
}

}  // namespace

VirtualNetworks virtualNetworks(const overlay::NetworkDirectory::All& networks,
                                const ServiceTasks& tasks, const cluster::NodeId& self,
                                const std::set<cluster::NodeId>& up,
                                const ServiceAnswerers& answerers) {
  VirtualNetworks all;
  for (const auto& [id, network] : networks) {
    auto host = network.hostIps.find(self);
    if (host == network.hostIps.end() || network.virtualIps.empty()) continue;
    for (const overlay::Pool& pool : network.pools) {
      const int bits = pool.subnet.first.bits;
      auto ofFamily = [bits, &network = network](const overlay::Address& v4) {
        return bits == 32 ? v4 : network.virtualV6(v4);
      };
      VirtualServices services;
      for (const auto& [service, v4] : network.virtualIps) {
        if (std::optional<overlay::Address> address = ofFamily(v4))
          services.emplace(
              *address, virtualService(answerersOf(answerers, service), network, bits, tasks, up));
      }
      std::optional<overlay::Address> own = ofFamily(host->second);
      if (own && !services.empty())
        all.emplace(id, VirtualNetwork{pool.subnet, *own, std::move(services)});
    }
  }
  return all;
}

const VirtualService* find(const VirtualNetworks& networks, const overlay::Address& address) {
  for (const auto& [id, network] : networks) {
    auto service = network.services.find(address);
    if (service != network.services.end()) return &service->second;
  }
  return nullptr;
}

bool hasLostTasks(const VirtualNetworks& before, const VirtualNetworks& now) {
  for (const auto& [id, network] : before) {
    for (const auto& [address, service] : network.services) {
      const VirtualService* kept = find(now, address);
      auto isLost = [&](const auto& task) { return !kept->tasks.contains(task.first); };
      if (!kept || std::any_of(service.tasks.begin(), service.tasks.end(), isLost)) return true;
    }
  }
  return false;
}

// One of UDP may go on for ever without an answer. Who is told at once that a connection is broken
// begins another one.
bool isStale(const Flow& flow, const VirtualService& service) {
  bool mayGoOn = flow.port.protocol == "tcp" && flow.isAnswered;
  return mayGoOn ? !service.standing.contains(flow.answers) : !service.tasks.contains(flow.answers);
}

VirtualRules rulesOf(const VirtualNetworks& networks, int bits) {
  const std::string ip = bits == 32 ? "ip" : "ip6";
  VirtualRules rules;
  std::string jumps, waiting;
  for (const auto& [id, network] : networks) {
    if (network.host.bits != bits) continue;
    std::string services;
    for (const auto& [address, service] : network.services) {
      addTo(services, address.text());
      if (service.tasks.empty()) {
        addTo(waiting, address.text());
        continue;
      }
      rules.chains += "chain " + chainFor(address) + " {\n" + spreadOver(service, bits) + "}\n";
      jumps += ip + " daddr " + address.text() + " " + ip + " saddr " + network.subnet.text() +
               " goto " + chainFor(address) + "\n";
    }
    rules.source += "ct status dnat ct original " + ip + " daddr { " + services + " } snat to " +
                    network.host.text() + "\n";
  }
  if (rules.source.empty()) return rules;
  rules.chains += "chain virtual_ips {\n" + jumps + "}\n";
  rules.jump = "jump virtual_ips\n";
  // Who asks again finds the next task, which may be about to start. The host must not answer.
  if (!waiting.empty())
    rules.chains += "chain waiting {\ntype filter hook prerouting priority -120;\n" + ip +
                    " daddr { " + waiting +
                    " } meta l4proto { tcp, udp } ct state new counter drop\n}\n";
  return rules;
}

}  // namespace ingress
