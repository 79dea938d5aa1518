#include "overlay/kernel/bridge_ports.h"

#include <fcntl.h>
#include <linux/net_namespace.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include <array>
#include <optional>
#include <string_view>

#include "base/fd.h"
#include "overlay/kernel/libnl.h"

namespace overlay {
namespace {

// The kernel's number for this namespace; nothing if it has none, since no device leads there, or
// if it is gone.
std::optional<int> numberOf(nl_sock* socket, const std::string& path) {
  base::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return std::nullopt;
  libnl::Message question(nlmsg_alloc_simple(RTM_GETNSID, 0));
  rtgenmsg head{};
  nlmsg_append(question.get(), &head, sizeof head, NLMSG_ALIGNTO);
  nla_put_u32(question.get(), NETNSA_FD, static_cast<uint32_t>(file.get()));
  if (nl_send_auto(socket, question.get()) < 0) return std::nullopt;
  std::optional<int> found;
  try {
    eachAnswer(socket, "network namespace", [&](nl_msg* answer) {
      nlattr* number = nlmsg_find_attr(nlmsg_hdr(answer), sizeof head, NETNSA_NSID);
      if (number) found = nla_get_s32(number);
    });
  } catch (const KernelError&) {
    return std::nullopt;
  }
  return found && *found >= 0 ? found : std::nullopt;
}

}  // namespace

BridgePorts portsOf(const MacsBySandbox& containers) {
  BridgePorts ports;
  if (containers.empty()) return ports;
  libnl::Socket socket = libnl::connected();
  nl_socket_disable_auto_ack(socket.get());  // each question has one answer
  std::map<int, const std::set<Mac>*> byNamespace;
  for (const auto& [sandbox, macs] : containers) {
    std::optional<int> found = numberOf(socket.get(), sandbox);
    if (found) byNamespace[*found] = &macs;
  }
  libnl::Cache links = libnl::linksOf(socket.get());
  libnl::each<rtnl_link>(links, [&](rtnl_link* link) {
    int32_t end = -1;
    int bridge = rtnl_link_get_master(link);
    bool isPort = bridge != 0 && rtnl_link_get_link_netnsid(link, &end) == 0;
    auto container = isPort ? byNamespace.find(end) : byNamespace.end();
    if (container == byNamespace.end()) return;
    std::array<char, IF_NAMESIZE> name{};
    rtnl_link_i2name(links.get(), bridge, name.data(), name.size());
    ports[rtnl_link_get_name(link)] = {name.data(), *container->second};
  });
  return ports;
}

RuleTable portRules(const BridgePorts& ports, const std::set<Mac>& given) {
  RuleTable table{"bridge drover_ports", {}, {}};
  if (ports.empty() || given.empty()) return table;
  for (const Mac& each : given) table.elements["given"].insert(textOf(each));
  for (const auto& [device, port] : ports) {
    std::string name = '"' + device + '"';
    for (const Mac& each : port.macs) table.elements["own"].insert(name + " . " + textOf(each));
    table.elements["ports"].insert(std::move(name));
  }
  table.rules = declared("given", "ether_addr") + declared("ports", "ifname") +
                declared("own", "ifname . ether_addr");
  table.rules += R"(chain prerouting {
type filter hook prerouting priority -11;
iifname @ports ether saddr @given iifname . ether saddr != @own counter drop
iifname @ports arp saddr ether @given iifname . arp saddr ether != @own counter drop
}
)";
  return table;
}

}  // namespace overlay
