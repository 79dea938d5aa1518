// The part of netlink.h that is about routes.

#include <linux/rtnetlink.h>
#include <netlink/route/nexthop.h>
#include <netlink/route/route.h>

#include <exception>

#include "overlay/kernel/libnl.h"
#include "overlay/kernel/netlink.h"

namespace overlay {
namespace {

using libnl::Cache;
using libnl::each;

// By which ours are known; /etc/iproute2/rt_protos has no such number.
constexpr uint8_t routeProtocol = 215;

void makeRoute(nl_sock* socket, const Subnet& to, const HostRoute& route) {
  libnl::Owned<rtnl_route, rtnl_route_put> made(rtnl_route_alloc());
  libnl::LibAddress destination = libnl::addressFor(to.first);
  nl_addr_set_prefixlen(destination.get(), to.prefix);
  rtnl_route_set_family(made.get(), AF_INET);
  rtnl_route_set_table(made.get(), RT_TABLE_MAIN);
  rtnl_route_set_scope(made.get(), RT_SCOPE_LINK);
  rtnl_route_set_protocol(made.get(), routeProtocol);
  rtnl_route_set_dst(made.get(), destination.get());
  rtnl_route_set_pref_src(made.get(), libnl::addressFor(route.source).get());
  rtnl_nexthop* hop = rtnl_route_nh_alloc();
  rtnl_route_add_nexthop(made.get(), hop);  // which owns it from now on
  rtnl_route_nh_set_ifindex(hop, libnl::indexOf(route.device));
  libnl::check(rtnl_route_add(socket, made.get(), NLM_F_CREATE | NLM_F_REPLACE),
               "route to " + to.text() + " by " + route.device);
}

}  // namespace

std::vector<MeshFacts::Route> Netlink::routes() {
  nl_cache* routes = nullptr;
  libnl::check(rtnl_route_alloc_cache(socket_.get(), AF_UNSPEC, 0, &routes), "list of routes");
  Cache owned(routes);
  std::vector<MeshFacts::Route> found;
  each<rtnl_route>(owned, [&](rtnl_route* route) {
    nl_addr* to = rtnl_route_get_dst(route);
    std::optional<Address> first = addressOf(to);
    rtnl_nexthop* hop = rtnl_route_nexthop_n(route, 0);
    bool counts = rtnl_route_get_table(route) == RT_TABLE_MAIN && first && hop &&
                  nl_addr_get_prefixlen(to) > 0;
    if (!counts) return;
    int prefix = static_cast<int>(nl_addr_get_prefixlen(to));
    const int index = rtnl_route_nh_get_ifindex(hop);
    std::string device = libnl::nameOf(links().get(), index);
    const bool isNewerThanLinks = index != 0 && device.empty();
    if (!isNewerThanLinks) found.push_back({{*first, prefix}, std::move(device)});
  });
  return found;
}

void Netlink::keepRoutes(const HostRoutes& wanted, bool keepsOthers) {
  nl_cache* listed = nullptr;
  libnl::check(rtnl_route_alloc_cache(socket_.get(), AF_INET, 0, &listed), "list of routes");
  Cache owned(listed);
  HostRoutes missing = wanted;
  each<rtnl_route>(owned, [&](rtnl_route* route) {
    std::optional<Address> to = addressOf(rtnl_route_get_dst(route)),
                           source = addressOf(rtnl_route_get_pref_src(route));
    rtnl_nexthop* hop = rtnl_route_nexthop_n(route, 0);
    bool isOurs = rtnl_route_get_protocol(route) == routeProtocol && to && source && hop;
    if (!isOurs) return;
    int prefix = static_cast<int>(nl_addr_get_prefixlen(rtnl_route_get_dst(route)));
    auto found = wanted.find({*to, prefix});
    HostRoute present{libnl::nameOf(links().get(), rtnl_route_nh_get_ifindex(hop)), *source};
    if (found != wanted.end() && found->second == present) {
      missing.erase(found->first);
    } else if (found == wanted.end() && !keepsOthers) {
      rtnl_route_delete(socket_.get(), route, 0);
    }
  });
  // The engine may be creating or removing one bridge. That must not delay the routes of the
  // others.
  std::exception_ptr firstFault;
  for (const auto& [to, route] : missing) {
    try {
      makeRoute(socket_.get(), to, route);
    } catch (const KernelError&) {
      if (!firstFault) firstFault = std::current_exception();
    }
  }
  if (firstFault) std::rethrow_exception(firstFault);
}

}  // namespace overlay
