#include "ingress/policy/kernel.h"

#include <endian.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netinet/in.h>

#include <filesystem>
#include <span>

#include "base/command.h"
#include "ingress/policy/chains.h"
#include "ingress/ports/flows.h"
#include "overlay/kernel/libnl.h"

namespace policy {
namespace {

// The kernel loads the module for the first rule with this match, although droverd's unit cannot
// load any itself. It is not loaded at boot, because it changes how all bridges are filtered.
void requireBridgeFilter() {
  const auto isLoaded = [] { return std::filesystem::exists("/proc/sys/net/bridge"); };
  if (isLoaded()) return;
  for (const char* action : {"-A", "-D"})
    base::runCommand({"iptables", "-w", action, "FORWARD", "-i", "drv-none", "-m", "physdev",
                      "--physdev-is-bridged"});
  if (!isLoaded())
    throw std::runtime_error(
        "the kernel module br_netfilter is not loaded; run \"modprobe br_netfilter\"");
}

void filterBridges(const std::set<std::string>& bridges, std::set<unsigned>& done) {
  std::set<unsigned> present;
  for (const std::string& each : bridges) {
    const unsigned index = ::if_nametoindex(each.c_str());
    if (index != 0 && !done.contains(index)) {
      requireBridgeFilter();
      overlay::Netlink().filterBridge(each);
    }
    present.insert(index);
  }
  done = std::move(present);
}

nlattr* nested(nlattr* parent, int type) {
  return parent ? nla_find(static_cast<nlattr*>(nla_data(parent)), nla_len(parent), type) : nullptr;
}

using Key = std::span<const uint8_t>;

void eachElement(const std::string& set,
                 const std::function<void(Key key, uint64_t packets)>& visit) {
  constexpr uint8_t inetFamily = 1;
  const overlay::libnl::Socket socket = overlay::libnl::connected(NETLINK_NETFILTER);
  const overlay::libnl::Message request(
      nlmsg_alloc_simple(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETSETELEM, NLM_F_DUMP));
  nfgenmsg head{inetFamily, NFNETLINK_V0, 0};
  nlmsg_append(request.get(), &head, sizeof head, NLMSG_ALIGNTO);
  nla_put_string(request.get(), NFTA_SET_ELEM_LIST_TABLE, tableName);
  nla_put_string(request.get(), NFTA_SET_ELEM_LIST_SET, set.c_str());
  overlay::libnl::check(nl_send_auto(socket.get(), request.get()), "counters");
  overlay::eachAnswer(socket.get(), "counters", [&visit](nl_msg* answer) {
    nlattr* list =
        nlmsg_find_attr(nlmsg_hdr(answer), sizeof(nfgenmsg), NFTA_SET_ELEM_LIST_ELEMENTS);
    if (!list) return;
    int left = nla_len(list);
    for (auto* each = static_cast<nlattr*>(nla_data(list)); nla_ok(each, left);
         each = nla_next(each, &left)) {
      nlattr* key = nested(nested(each, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);
      nlattr* packets =
          nested(nested(nested(each, NFTA_SET_ELEM_EXPR), NFTA_EXPR_DATA), NFTA_COUNTER_PACKETS);
      if (key && packets)
        visit(Key(static_cast<const uint8_t*>(nla_data(key)), static_cast<size_t>(nla_len(key))),
              be64toh(nla_get_u64(packets)));
    }
  });
}

overlay::Address::Number numberIn(Key bytes) {
  overlay::Address::Number number = 0;
  for (const uint8_t each : bytes) number = number << 8 | each;
  return number;
}

std::string protocolName(uint8_t number) {
  if (number == IPPROTO_ICMP || number == IPPROTO_ICMPV6) return "icmp";
  if (number == IPPROTO_TCP) return "tcp";
  return number == IPPROTO_UDP ? "udp" : "";
}

// The key has two addresses, the protocol and the port, each padded to four bytes.
void addFlows(Counters& all, const std::string& set, Counted::Kind kind, int bits) {
  const size_t size = static_cast<size_t>(bits / 8), padded = 4;
  eachElement(set, [&](Key key, uint64_t packets) {
    if (key.size() != 2 * (size + padded)) return;
    const auto port = static_cast<uint16_t>(numberIn(key.subspan(2 * size + padded, 2)));
    all[{kind,
         {bits, numberIn(key.first(size))},
         {bits, numberIn(key.subspan(size, size))},
         {protocolName(key[2 * size]), port}}] += packets;
  });
}

Counters readCounters() {
  using enum Counted::Kind;
  Counters all;
  for (const int bits : {32, 128}) {
    addFlows(all, bits == 32 ? "seen4" : "seen6", seen, bits);
    addFlows(all, bits == 32 ? "denied4" : "denied6", denied, bits);
  }
  for (const std::string protocol : {"tcp", "udp"}) {
    eachElement("refused_" + protocol, [&](Key key, uint64_t packets) {
      all[{.kind = refused, .port = {protocol, static_cast<uint16_t>(numberIn(key))}}] = packets;
    });
  }
  eachElement("seen_lost", [&all](Key, uint64_t packets) { all[{seenLost}] += packets; });
  eachElement("denied_lost", [&all](Key, uint64_t packets) { all[{deniedLost}] += packets; });
  return all;
}

}  // namespace

Kernel hostKernel() {
  return {overlay::presentTables,
          overlay::putTables,
          [](const std::string& path) {
            base::runOrThrow({"nft", "-f", path});
          },
          filterBridges,
          ingress::dropDatagramFlows,
          [] { return ingress::hostListeners().outside; },
          readCounters};
}

}  // namespace policy
