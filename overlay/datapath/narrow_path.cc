#include "overlay/datapath/narrow_path.h"

#include <algorithm>

#include "overlay/model/engine_part.h"

namespace overlay {

// VXLAN over IPv6 is never fragmented, but the packets of WireGuard around it are.
void sizeMesh(KernelPlan& plan, const NetworkDirectory::All& networks) {
  const bool carriesIpv6 = std::ranges::any_of(
      networks, [](const auto& each) { return each.second.encrypted && each.second.pool(128); });
  plan.meshDeviceMtu = std::max(plan.meshMtu, leastMtuOfV6 + (carriesIpv6 ? vxlanOverheadV6 : 0));
  // WireGuard pads a packet to a multiple of 16 bytes, as far as its device's MTU allows.
  if (plan.isEncrypted && plan.meshDeviceMtu > plan.meshMtu) plan.meshMtu -= plan.meshMtu % 16;
}

void clampWideNetworks(KernelPlan& plan, const NetworkDirectory::All& networks, uint32_t plainMtu) {
  constexpr uint32_t tcpAndIpv6Headers = 60;
  std::string rules;
  for (const auto& [id, network] : networks) {
    const uint32_t fits = network.encrypted ? plan.meshMtu - vxlanOverheadV6 : plainMtu;
    if (network.mtu <= fits || fits >= leastMtuOfV6) continue;
    const std::string device = tunnelName(network);
    plan.tunnels.at(device).containers.clear();  // the fast path would skip these rules
    plan.tunnels.at(device).routed.targets.clear();
    for (const char* direction : {"iifname \"", "oifname \""})
      rules += direction + device + "\" tcp flags syn tcp option maxseg size set " +
               std::to_string(fits - tcpAndIpv6Headers) + "\n";
  }
  if (!rules.empty())
    plan.sources.rules +=
        "chain segments {\ntype filter hook forward priority -10;\n" + rules + "}\n";
}

}  // namespace overlay
