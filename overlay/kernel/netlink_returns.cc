// The part of netlink.h that routes replies into the client tunnel.

#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <netlink/route/nexthop.h>
#include <netlink/route/route.h>
#include <netlink/route/rule.h>

#include "overlay/kernel/libnl.h"
#include "overlay/kernel/netlink.h"

namespace overlay {
namespace {

// Before the rules of wg-quick, Tailscale and hosts with several uplinks.
constexpr uint32_t requestRulePriority = 20, replyRulePriority = 21;

bool isReturnMark(uint32_t number) {
  return (number & returnMarkMask) == returnMarkBase;
}

// The rule of the base mark sends marked requests to the main table. Each other one sends the
// replies with its mark to the table of that number.
void addReturnRule(nl_sock* socket, int family, uint32_t mark) {
  const libnl::Owned<rtnl_rule, rtnl_rule_put> rule(rtnl_rule_alloc());
  const bool isForRequests = mark == returnMarkBase;
  rtnl_rule_set_family(rule.get(), family);
  rtnl_rule_set_action(rule.get(), FR_ACT_TO_TBL);
  // systemd-networkd removes foreign rules of any other protocol.
  rtnl_rule_set_protocol(rule.get(), RTPROT_KERNEL);
  rtnl_rule_set_prio(rule.get(), isForRequests ? requestRulePriority : replyRulePriority);
  rtnl_rule_set_mark(rule.get(), mark);
  rtnl_rule_set_mask(rule.get(), isForRequests ? returnMarkMask : UINT32_MAX);
  rtnl_rule_set_table(rule.get(), isForRequests ? uint32_t{RT_TABLE_MAIN} : mark);
  if (isForRequests) rtnl_rule_set_iif(rule.get(), clientDevice);
  libnl::check(rtnl_rule_add(socket, rule.get(), 0), "routing rule of the client tunnel");
}

void addReturnRoute(nl_sock* socket, int family, const ReturnPath& path) {
  const libnl::Owned<rtnl_route, rtnl_route_put> route(rtnl_route_alloc());
  const Address via = clientTunnelAddress(family == AF_INET ? path.meshV4 : path.meshV6);
  const libnl::LibAddress anywhere = libnl::addressFor({via.bits, 0});
  nl_addr_set_prefixlen(anywhere.get(), 0);
  rtnl_route_set_table(route.get(), path.mark());
  rtnl_route_set_protocol(route.get(), RTPROT_KERNEL);
  rtnl_route_set_dst(route.get(), anywhere.get());
  rtnl_nexthop* hop = rtnl_route_nh_alloc();
  rtnl_route_add_nexthop(route.get(), hop);  // takes ownership
  rtnl_route_nh_set_ifindex(hop, libnl::indexOf(clientDevice));
  rtnl_route_nh_set_gateway(hop, libnl::addressFor(via).get());
  libnl::check(rtnl_route_add(socket, route.get(), NLM_F_CREATE | NLM_F_REPLACE),
               "return route via " + via.text());
}

void keepReturnRoutes(nl_sock* socket, int family, std::map<uint32_t, ReturnPath> missing) {
  nl_cache* listed = nullptr;
  libnl::check(rtnl_route_alloc_cache(socket, family, 0, &listed), "list of routes");
  libnl::each<rtnl_route>(libnl::Cache(listed), [&](rtnl_route* route) {
    const uint32_t table = rtnl_route_get_table(route);
    if (!isReturnMark(table)) return;
    const auto wanted = missing.find(table);
    rtnl_nexthop* hop = rtnl_route_nexthop_n(route, 0);
    const std::optional<Address> via = addressOf(hop ? rtnl_route_nh_get_gateway(hop) : nullptr);
    if (wanted == missing.end()) {
      rtnl_route_delete(socket, route, 0);
    } else if (via == clientTunnelAddress(wanted->second.meshV4) ||
               via == clientTunnelAddress(wanted->second.meshV6)) {
      missing.erase(wanted);
    }
  });
  for (const auto& [mark, path] : missing) addReturnRoute(socket, family, path);
}

void keepReturnRules(nl_sock* socket, int family, std::set<uint32_t> missing) {
  nl_cache* listed = nullptr;
  libnl::check(rtnl_rule_alloc_cache(socket, family, &listed), "list of routing rules");
  libnl::each<rtnl_rule>(libnl::Cache(listed), [&](rtnl_rule* rule) {
    const uint32_t mark = rtnl_rule_get_mark(rule);
    // libnl lists the rules of all families.
    if (rtnl_rule_get_family(rule) == family && isReturnMark(mark) && missing.erase(mark) == 0)
      rtnl_rule_delete(socket, rule, 0);
  });
  for (const uint32_t mark : missing) addReturnRule(socket, family, mark);
}

}  // namespace

void Netlink::keepReturnPaths(const std::vector<ReturnPath>& paths) {
  std::map<uint32_t, ReturnPath> byMark;
  std::set<uint32_t> marks;
  for (const ReturnPath& each : paths) {
    byMark.emplace(each.mark(), each);
    marks.insert({returnMarkBase, each.mark()});
  }
  for (const int family : {AF_INET, AF_INET6}) {
    keepReturnRoutes(socket_.get(), family, byMark);
    keepReturnRules(socket_.get(), family, marks);
  }
}

}  // namespace overlay
