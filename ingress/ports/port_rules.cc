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
  return familyOf(bits) + " " + overlay::firewallTable;
}

std::optional<overlay::Address> addressOf(const cluster::NodeId& host, const MeshHosts& hosts,
                                          int bits) {
  auto found = hosts.find(host);
  if (found == hosts.end()) return std::nullopt;
  return bits == 32 ? found->second.v4 : found->second.v6;
}

std::string forwardTo(const MeshTarget& to, const std::string& protocol) {
  const std::string address =
      to.address.bits == 32 ? to.address.text() : "[" + to.address.text() + "]";
  return "meta l4proto " + protocol + " dnat to " + address + ":" + std::to_string(to.port);
}

// Returns who takes a port's connections; none if only this host's engine does.
std::vector<Share> sharesOf(const Port& port, const Targets& targets, const MeshHosts& hosts,
                            const ClientSources& sources) {
  std::vector<Share> shares;
  const auto addTask = [&](MeshTarget task, uint32_t weight) {
    task.address = destinationOf(sources, targets, task.address);
    shares.push_back(
        {"ct mark set " + std::string(taskMark) + " " + forwardTo(task, port.protocol), weight});
  };
  for (const auto& [each, weight] : targets.tasks) addTask(each, weight);
  if (!shares.empty()) return shares;
  for (const cluster::NodeId& each : targets.others) {
    if (const std::optional<overlay::Address> address = addressOf(each, hosts, port.bits))
      shares.push_back({"dnat to " + destinationOf(sources, targets, *address).text()});
  }
  for (const MeshTarget& each : targets.joined) addTask(each, 1);
  // A connection that returns meets the engine's rules.
  if (targets.here && !shares.empty()) shares.insert(shares.begin(), {"return"});
  return shares;
}

// Also for processes of this host. A container without a default route cannot reply to any other
// source than its gateway.
struct MeshPortRules {
  std::string chain, jump, masquerade;
};
MeshPortRules rulesOf(const OwnMeshPorts& own, int bits) {
  const auto ofFamily = [&own, bits](const overlay::Address& v4) {
    if (bits == 32) return std::optional(v4);
    const auto v6 = own.targetsV6.find(v4);
    return v6 == own.targetsV6.end() ? std::nullopt : std::optional(v6->second);
  };
  std::string forwards, unrouted, masquerade;
  for (const auto& [number, target] : own.ports) {
    const std::optional<overlay::Address> address = ofFamily(target.address);
    if (!address) continue;
    for (const std::string protocol : {"tcp", "udp"})
      forwards += protocol + " dport " + std::to_string(number) + " " +
                  forwardTo({*address, target.port}, protocol) + "\n";
  }
  if (!own.address || forwards.empty()) return {};
  for (const overlay::Address& each : own.unrouted) {
    if (const std::optional<overlay::Address> address = ofFamily(each))
      unrouted.append(unrouted.empty() ? "" : ", ").append(address->text());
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
  return {"chain mesh_ports {\n" + forwards + "}\n", asked + " jump mesh_ports\n", masquerade};
}

std::string rulesOf(int bits, const SharedPorts& ports, const MeshHosts& hosts,
                    const OwnMeshPorts& own, const VirtualRules& virtualIps,
                    const ClientSources& sources) {
  // Ports with the same rules share a chain, so that a range of ports costs one lookup.
  std::map<std::pair<std::string, std::string>, std::string> numbers;  // by protocol and rules
  bool hasTasks = false;
  for (const auto& [port, targets] : ports) {
    if (port.bits != bits) continue;
    const std::vector<Share> shares = sharesOf(port, targets, hosts, sources);
    if (shares.empty()) continue;
    hasTasks = hasTasks || !targets.tasks.empty() || !targets.joined.empty();
    std::string spread = spreadRules(shares, targets.isChosenBySource, bits);
    if (targets.leavesLoopback)
      spread.insert(0, bits == 32 ? "ip daddr 127.0.0.0/8 return\n" : "ip6 daddr ::1 return\n");
    std::string& list = numbers[{port.protocol, spread}];
    list.append(list.empty() ? "" : ", ").append(std::to_string(port.number));
  }
  const MeshPortRules mesh = rulesOf(own, bits);
  if (numbers.empty() && mesh.chain.empty() && virtualIps.chains.empty()) return {};
  std::string rules = mesh.chain + virtualIps.chains, lookups;
  for (const auto& [key, list] : numbers) {
    const auto& [protocol, spread] = key;
    const std::string name = protocol + "_" + list.substr(0, list.find(','));
    rules += "chain " + name + " {\n" + spread + "}\n";
    lookups += protocol + " dport { " + list + " } goto " + name + "\n";
  }
  rules += "chain source_nat {\n" + sourceNatRules(sources, ports, bits) + "}\n";
  rules += "chain ports {\n" + lookups;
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
  return rules;
}

// What this host's processes ask of [::1] goes to loopback_relay.h, which asks by IPv4.
std::string loopbackRules(const SharedPorts& ports, const MeshHosts& hosts) {
  std::string numbers;
  for (const auto& [port, targets] : ports) {
    const std::set<cluster::NodeId>& others = targets.others;
    bool isAnswered = !targets.tasks.empty() || !targets.joined.empty() ||
                      std::any_of(others.begin(), others.end(), [&](const cluster::NodeId& each) {
                        return addressOf(each, hosts, 32).has_value();
                      });
    if (isAnswered && !targets.leavesLoopback && port.bits == 32 && port.protocol == "tcp")
      numbers.append(numbers.empty() ? "" : ", ").append(std::to_string(port.number));
  }
  if (numbers.empty()) return numbers;
  return "chain loopback {\ntype nat hook output priority -111;\nip6 daddr ::1 tcp dport { " +
         numbers + " } redirect to :" + std::to_string(loopbackRelayPort) + "\n}\n";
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

std::string spreadRules(const std::vector<Share>& shares, bool isChosenBySource, int bits) {
  uint64_t total = 0, taken = 0;
  for (const Share& each : shares) total += each.weight;
  std::string rules;
  for (const Share& each : shares) {
    // Each rule gets the same hash, but draws a new random number among the remaining shares.
    const std::string condition =
        isChosenBySource ? "jhash " + familyOf(bits) + " saddr mod " + std::to_string(total) +
                               " seed 0x1 < " + std::to_string(taken + each.weight)
                         : "numgen random mod " + std::to_string(total - taken) + " < " +
                               std::to_string(each.weight);
    taken += each.weight;
    rules += (taken < total ? condition + " " : "") + each.statement + "\n";
  }
  return rules;
}

std::vector<overlay::RuleTable> portRules(const SharedPorts& ports, const MeshHosts& hosts,
                                          const OwnMeshPorts& own, const VirtualRules& virtualIps,
                                          const VirtualRules& virtualV6,
                                          const ClientSources& sources) {
  return {{tableOf(32), rulesOf(32, ports, hosts, own, virtualIps, sources), {}},
          {tableOf(128),
           rulesOf(128, ports, hosts, own, virtualV6, sources) + loopbackRules(ports, hosts),
           {}}};
}

// The packets keep their port, so a host firewall treats them like those for the engine's proxy.
overlay::RuleTable relayRules(const SharedPorts& ports) {
  std::string numbers;
  for (const auto& [port, targets] : ports) {
    if (!targets.isRelayed) continue;
    numbers.append(numbers.empty() ? "" : ", ").append(std::to_string(port.number));
  }
  overlay::RuleTable table{tableOf(128) + "_relay", {}, {}};
  // The chain follows all DNAT, which may have chosen another host. Later packets find their socket
  // by themselves, even after the source NAT of the client tunnel.
  if (!numbers.empty())
    table.rules =
        "chain prerouting {\ntype filter hook prerouting priority -90;\nip6 daddr != ::1 "
        "tcp dport { " +
        numbers + " } ct state new fib daddr type local tproxy to [::1]:" +
        std::to_string(loopbackRelayPort) + "\n}\n";
  return table;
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
