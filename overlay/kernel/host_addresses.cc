#include "overlay/kernel/host_addresses.h"

#include <linux/if_addr.h>
#include <netlink/route/addr.h>

#include "overlay/kernel/libnl.h"

namespace overlay {

std::vector<cluster::HostAddress> hostAddresses() {
  const libnl::Socket socket = libnl::connected();
  nl_cache* listed = nullptr;
  libnl::check(rtnl_addr_alloc_cache(socket.get(), &listed), "list of addresses");
  std::vector<cluster::HostAddress> all;
  libnl::each<rtnl_addr>(libnl::Cache(listed), [&all](rtnl_addr* each) {
    const std::optional<Address> address = addressOf(rtnl_addr_get_local(each));
    const unsigned flags = rtnl_addr_get_flags(each);
    if (!address || rtnl_addr_get_scope(each) != RT_SCOPE_UNIVERSE || (flags & IFA_F_TENTATIVE))
      return;
    // A DHCP client without a lease may give itself a link-local address with the global scope.
    const std::string text = address->text();
    const std::optional<cluster::Endpoint> ip = cluster::Endpoint::parse(text, 0);
    std::array<char, IF_NAMESIZE> name{};
    if (!ip || text.starts_with("169.254.") ||
        !::if_indextoname(static_cast<unsigned>(rtnl_addr_get_ifindex(each)), name.data()))
      return;
    // In IPv4, the bit of a temporary address marks a secondary one.
    const bool isV6 = address->bits == 128;
    all.push_back({name.data(), *ip, rtnl_addr_get_prefixlen(each),
                   isV6 && (flags & IFA_F_DEPRECATED), isV6 && (flags & IFA_F_TEMPORARY)});
  });
  return all;
}

}  // namespace overlay
