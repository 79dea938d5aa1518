#include "ingress/ports/port_rules.h"

#include <algorithm>
#include <array>

#include "ingress/ports/loopback_relay.h"
#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/firewall.h"
#include "overlay/kernel/mesh.h"

namespace ingress {
namespace {

constexpr std::string_view userChain = "DOCKER-USER";

std::string familyOf(int bits) {
  return bits == 32 ? "ip" : "ip6";
}

std::string tableOf(int bits) {
  return "table " + familyOf(bits) + " " + overlay::firewallTable;
}

std::optional<overlay::Address> addressOf(const cluster::NodeId& host, const MeshHosts& hosts,
                                          int bits) {
  auto found = hosts.find(host);
  if (found == hosts.end()) return std::nullopt;
  return bits == 32 ? found->second.v4 : found->second.v6;
}

std::string chainOf(const overlay::Address& host) {
  std::string name = "to_" + host.text();
  std::replace_if(
      name.begin(), name.end(), [](char each) { return each == '.' || each == ':'; }, '_');
  return name;
}

// A number for each new connection: below `count`, any as often as any other, or by its client's
// address.
std::string choice(const Targets& targets, int bits, uint64_t count) {
  return targets.isChosenBySource
             ? "jhash " + familyOf(bits) + " saddr mod " + std::to_string(count) + " seed 0x1"
             : "numgen random mod " + std::to_string(count);
}

// Where those who answer are our own engine's, the connection meets its rules.
std::string spread(const Targets& targets, int bits, const std::vector<std::string>& chains) {
  Spread all;
  if (targets.here) all.add("return");
  for (const std::string& each : chains) all.add("goto " + each);
  return choice(targets, bits, all.sum) + " vmap { " + all.map + " }\n";
}

// The same for tasks of a service, each of which may have another port.
std::string spreadTasks(const Targets& targets, const Port& port, const ClientSources& sources) {
  Spread all;
  for (const auto& [each, weight] : targets.tasks)
    all.add(
        destinationOf(sources, targets, each.address).text() + " . " + std::to_string(each.port),
        weight);
  return "ct mark set " + std::string(taskMark) + "\nmeta l4proto " + port.protocol + " dnat " +
         familyOf(port.bits) + " to " + choice(targets, port.bits, all.sum) + " map { " + all.map +
         " }\n";
}

std::string joinedRules(const MeshTarget& to) {
  const std::string address =
      to.address.bits == 32 ? to.address.text() : "[" + to.address.text() + "]";
  return "ct mark set " + std::string(taskMark) + "\nmeta l4proto { tcp, udp } dnat to " + address +
         ":" + std::to_string(to.port);
}

// Also for processes of this host. A container without a default route cannot reply to any other
// source than its gateway.
struct MeshPortRules {
  std::string chain, jump, masquerade;
};
MeshPortRules rulesOf(const OwnMeshPorts& own, int bits) {
  const auto ofFamily = [&own, bits](const overlay::Address& v4) -> std::string {
    if (bits == 32) return v4.text();
    const auto v6 = own.targetsV6.find(v4);
    return v6 == own.targetsV6.end() ? "" : v6->second.text();
  };
  std::string elements, unrouted, masquerade;
  for (const auto& [number, target] : own.ports) {
    if (const std::string address = ofFamily(target.address); !address.empty())
      elements.append(elements.empty() ? "" : ", ")
          .append(std::to_string(number) + " : " + address + " . " + std::to_string(target.port));
  }
  if (!own.address || elements.empty()) return {};
  for (const overlay::Address& each : own.unrouted) {
    if (const std::string address = ofFamily(each); !address.empty())
      unrouted.append(unrouted.empty() ? "" : ", ").append(address);
  }
  const std::string ip = familyOf(bits);
  const overlay::Address mesh = bits == 32 ? *own.address : own.addressV6;
  const std::string asked =
      ip + " daddr { " + mesh.text() + ", " + overlay::clientTunnelAddress(mesh).text() + " }";
  for (const std::string& ours : {"ct original " + asked, "ct mark " + std::string(taskMark)}) {
    if (!unrouted.empty())
      masquerade +=
          "ct status dnat " + ours + " " + ip + " daddr { " + unrouted + " } masquerade\n";
  }
  std::string chain = "chain mesh_ports {\n";
  for (const char* protocol : {"tcp", "udp"})
    chain += asked + " dnat " + ip + " to " + protocol + " dport map { " + elements + " }\n";
  return {chain + "}\n", "jump mesh_ports\n", masquerade};
}

std::string rulesOf(int bits, const SharedPorts& ports, const MeshHosts& hosts,
                    const OwnMeshPorts& own, const VirtualRules& virtualIps,
                    const ClientSources& sources) {
  std::string chains;
  std::map<std::string, std::string> byProtocol;    // elements of a map from port to chain
  std::map<std::string, std::string> targetChains;  // their rules, by name
  bool hasTasks = false;
  for (const auto& [port, targets] : ports) {
    if (port.bits != bits) continue;
    std::vector<std::string> others;  // chains
    for (const cluster::NodeId& each : targets.others) {
      const std::optional<overlay::Address> address = addressOf(each, hosts, bits);
      if (!address || !targets.tasks.empty()) continue;
      const overlay::Address host = destinationOf(sources, targets, *address);
      targetChains[others.emplace_back(chainOf(host))] = "dnat to " + host.text();
    }
    for (MeshTarget each : targets.joined) {
      each.address = destinationOf(sources, targets, each.address);
      targetChains[others.emplace_back(chainOf(each.address) + "_at_" +
                                       std::to_string(each.port))] = joinedRules(each);
    }
    if (others.empty() && targets.tasks.empty()) continue;
    hasTasks = hasTasks || !targets.tasks.empty() || !targets.joined.empty();
    std::string number = std::to_string(port.number), name = port.protocol + "_" + number;
    chains += "chain " + name + " {\n" +
              (targets.tasks.empty() ? spread(targets, bits, others)
                                     : spreadTasks(targets, port, sources)) +
              "}\n";
    std::string& elements = byProtocol[port.protocol];
    elements.append(elements.empty() ? "" : ", ").append(number).append(" : goto ").append(name);
  }
  const MeshPortRules mesh = rulesOf(own, bits);
  if (targetChains.empty() && mesh.chain.empty() && !hasTasks && virtualIps.chains.empty())
    return {};
  std::string rules = tableOf(bits) + " {\n" + mesh.chain + virtualIps.chains;
  for (const auto& [name, body] : targetChains)
    rules.append("chain ").append(name).append(" {\n").append(body).append("\n}\n");
  rules += "chain source_nat {\n" + sourceNatRules(sources, ports, bits) + "}\n";
  rules += chains + "chain ports {\n";
  for (const auto& [protocol, elements] : byProtocol)
    rules += protocol + " dport vmap { " + elements + " }\n";
  // Before Docker's. What comes from another host is for a container of this one.
  const std::string device = std::string("\"") + overlay::meshDevice + "\"";
  const std::string tunnel = std::string("\"") + overlay::clientDevice + "\"";
  const std::string fromHosts = "iifname { " + device + ", " + tunnel + " } ";
  const std::string local = "fib daddr type local jump ports\n}\n";
  rules += "}\nchain prerouting {\ntype nat hook prerouting priority -110;\n" + virtualIps.jump;
  if (!mesh.jump.empty()) rules += fromHosts + mesh.jump;
  // A host that does not forward would drop the connections. Its engine serves or refuses them.
  rules += fromHosts + "accept\n" + (bits == 32 || sources.forwardsIpv6 ? local : "}\n");
  rules += "chain output {\ntype nat hook output priority -110;\n" + virtualIps.jump + mesh.jump;
  rules += local + "chain postrouting {\ntype nat hook postrouting priority 90;\n";
  rules += virtualIps.source + mesh.masquerade;
  rules += "oifname " + device + " ct status dnat masquerade\n";
  rules += "oifname " + tunnel + " ct status dnat goto source_nat\n";
  rules += "ct mark " + std::string(taskMark) + " goto source_nat\n}\n";
  // Processes of this host ask 127.0.0.1 for tasks, too, and nobody else asks it for anything.
  if (hasTasks && bits == 32)
    rules +=
        "chain input {\ntype filter hook input priority -10;\n"
        "iifname != \"lo\" ip daddr 127.0.0.0/8 ct state new counter drop\n}\n";
  return rules + "}\n";
}

// What this host's processes ask of [::1] goes to loopback_relay.h, which asks 127.0.0.1.
std::string loopbackRules(const SharedPorts& ports, const MeshHosts& hosts) {
  std::string numbers;
  for (const auto& [port, targets] : ports) {
    const std::set<cluster::NodeId>& others = targets.others;
    bool isAnswered = !targets.tasks.empty() || !targets.joined.empty() ||
                      std::any_of(others.begin(), others.end(), [&](const cluster::NodeId& each) {
                        return addressOf(each, hosts, 32).has_value();
                      });
    if (isAnswered && port.bits == 32 && port.protocol == "tcp")
      numbers.append(numbers.empty() ? "" : ", ").append(std::to_string(port.number));
  }
  if (numbers.empty()) return numbers;
  return tableOf(128) + " {\nchain loopback {\ntype nat hook output priority -111;\n" +
         "ip6 daddr ::1 tcp dport { " + numbers +
         " } redirect to :" + std::to_string(loopbackRelayPort) + "\n}\n}\n";
}

using Rule = std::vector<std::string>;

std::vector<Rule> acceptHosts() {
  std::vector<Rule> rules;
  for (const char* device : {overlay::meshDevice, overlay::clientDevice}) {
    for (const char* direction : {"-i", "-o"}) rules.push_back({direction, device, "-j", "ACCEPT"});
  }
  return rules;
}

Rule acceptTasks() {
  return {"-m", "connmark", "--mark", std::string(taskMark), "-j", "ACCEPT"};
}

std::string textOf(const std::vector<std::string>& rule) {
  std::string text = std::string("-A ").append(userChain);
  for (const std::string& each : rule) text.append(" ").append(each);
  return text;
}

std::vector<std::string_view> linesOf(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    size_t end = std::min(text.find('\n'), text.size());
    lines.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

// The calls that insert those of the rules that are not there.
std::vector<Rule> missing(std::string_view listed, const std::vector<Rule>& rules) {
  // Before a rule that ends the chain, such as older engines put there.
  size_t place = 1;
  std::vector<std::string_view> before;
  for (std::string_view line : linesOf(listed)) {
    if (!line.starts_with("-A ")) continue;
    if (line == textOf({"-j", "RETURN"})) break;
    before.push_back(line);
    place++;
  }
  std::vector<Rule> calls;
  for (const Rule& rule : rules) {
    if (std::find(before.begin(), before.end(), textOf(rule)) != before.end()) continue;
    Rule call{"-I", std::string(userChain), std::to_string(place++)};
    call.insert(call.end(), rule.begin(), rule.end());
    calls.push_back(std::move(call));
  }
  return calls;
}

}  // namespace

void Spread::add(const std::string& element, uint32_t weight) {
  map.append(map.empty() ? "" : ", ").append(std::to_string(sum));
  if (weight > 1) map.append("-").append(std::to_string(sum + weight - 1));
  map.append(" : ").append(element);
  sum += weight;
}

std::string noPortRules() {
  std::string rules;
  // Added first, so that each is there to be deleted.
  for (int bits : {32, 128}) rules += "add " + tableOf(bits) + "\ndelete " + tableOf(bits) + "\n";
  return rules;
}

std::string portRules(const SharedPorts& ports, const MeshHosts& hosts, const OwnMeshPorts& own,
                      const VirtualRules& virtualIps, const VirtualRules& virtualV6,
                      const ClientSources& sources) {
  return noPortRules() + rulesOf(32, ports, hosts, own, virtualIps, sources) +
         rulesOf(128, ports, hosts, own, virtualV6, sources) + loopbackRules(ports, hosts);
}

std::vector<std::vector<std::string>> missingAccepts(std::string_view listed) {
  return missing(listed, acceptHosts());
}

std::vector<std::vector<std::string>> missingTaskAccepts(std::string_view listed) {
  return missing(listed, {acceptTasks()});
}

std::vector<std::vector<std::string>> ownAccepts(std::string_view listed) {
  std::vector<std::vector<std::string>> calls;
  std::vector<Rule> own = acceptHosts();
  own.push_back(acceptTasks());
  for (std::string_view line : linesOf(listed)) {
    for (const Rule& rule : own) {
      if (line != textOf(rule)) continue;
      calls.push_back({"-D", std::string(userChain)});
      calls.back().insert(calls.back().end(), rule.begin(), rule.end());
    }
  }
  return calls;
}

}  // namespace ingress
