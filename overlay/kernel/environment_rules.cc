#include "overlay/kernel/environment_rules.h"

#include "base/json.h"

namespace overlay {
namespace {

constexpr size_t containerIdSize = 64;

// `verdicts` are the rules for forwarded packets to a metadata server. `chain` names the base
// chain.
std::string metadataRules(const std::string& chain, const std::string& verdicts) {
  return "chain metadata {\nudp dport 53 return\ntcp dport 53 return\n" + verdicts + "}\nchain " +
         chain + R"( {
type filter hook forward priority -10;
ip daddr 169.254.169.254 jump metadata
ip6 daddr fd00:ec2::254 jump metadata
}
)";
}

}  // namespace

std::string foreignHostRules(const FirewallPorts& ports, const std::set<Address>& hosts) {
  if (hosts.empty()) return {};
  std::string rules = "chain to_foreign {\ntcp dport " + std::to_string(ports.cluster);
  rules += " counter drop\nudp dport { " + std::to_string(ports.gossip);
  for (uint16_t port : {ports.wireguard, ports.encrypted, ports.plain})
    rules.append(", ").append(std::to_string(port));
  rules += " } counter drop\n}\nchain foreign {\ntype filter hook forward priority -10;\n";
  for (int bits : {32, 128}) {
    std::string list;
    for (const Address& each : hosts) {
      if (each.bits == bits) list.append(list.empty() ? "" : ", ").append(each.text());
    }
    if (list.empty()) continue;
    for (const char* devices : {"@bridges", "\"br-*\""}) {
      rules.append(bits == 32 ? "ip" : "ip6").append(" daddr { ").append(list);
      rules.append(" } iifname ").append(devices).append(" jump to_foreign\n");
    }
  }
  return rules + "}\n";
}

RuleTable cloudMetadataRules(bool isBlocked) {
  return {"inet drover-cloud-metadata",
          isBlocked ? metadataRules("forward", "counter drop\n") : "",
          {}};
}

BuildBridge buildBridgeOf(std::string_view network) {
  const auto json = base::parseJson(network);
  BuildBridge bridge{
      std::string(base::text(base::child(json, "Options"), "com.docker.network.bridge.name")), {}};
  if (bridge.device.empty()) bridge.device = "docker0";
  const auto& containers = base::child(json, "Containers");
  if (!containers.IsObject()) return bridge;
  for (const auto& each : containers.GetObject()) {
    // The engine also lists endpoints that are no containers: as "ep-ID", or by their sandbox.
    if (each.name.GetStringLength() != containerIdSize) continue;
    for (const char* family : {"IPv4Address", "IPv6Address"}) {
      const std::string_view text = base::text(each.value, family);
      if (const auto address = Address::parse(text.substr(0, text.find('/'))))
        bridge.containers.insert(*address);
    }
  }
  return bridge;
}

std::string previewRules(const std::set<std::string>& bridges, const BuildBridge& builds) {
  std::string verdicts;
  for (const std::string& each : bridges) verdicts += "iifname \"" + each + "\" counter drop\n";
  for (const Address& each : builds.containers)
    verdicts += (each.bits == 32 ? "ip saddr " : "ip6 saddr ") + each.text() + " return\n";
  if (!builds.device.empty()) verdicts += "iifname \"" + builds.device + "\" counter drop\n";
  return verdicts.empty() ? verdicts : metadataRules("previews", verdicts);
}

}  // namespace overlay
