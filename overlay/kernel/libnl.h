#pragma once

// libnl's objects, each with its end, and its errors as exceptions. For the files that speak to the
// kernel by it.

#include <net/if.h>
#include <netlink/addr.h>
#include <netlink/attr.h>
#include <netlink/cache.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/route/link.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "overlay/kernel/netlink.h"

namespace overlay::libnl {

template <class T, void (*end)(T*)>
struct Ender {
  void operator()(T* object) const { end(object); }
};
template <class T, void (*end)(T*)>
using Owned = std::unique_ptr<T, Ender<T, end>>;
using Cache = Owned<nl_cache, nl_cache_free>;
using Link = Owned<rtnl_link, rtnl_link_put>;
using Message = Owned<nl_msg, nlmsg_free>;
using Socket = Owned<nl_sock, nl_socket_free>;

// Throws KernelError with what libnl says, and with what was tried.
inline void check(int result, const std::string& what) {
  if (result == -NLE_DUMP_INTR) throw DumpInterrupted(what + ": " + nl_geterror(result));
  if (result < 0) throw KernelError(what + ": " + nl_geterror(result));
}

using LibAddress = Owned<nl_addr, nl_addr_put>;
inline LibAddress addressFor(const Address& address) {
  std::array<uint8_t, 16> bytes{};
  size_t size = static_cast<size_t>(address.bits / 8);
  for (size_t i = 0; i < size; i++)
    bytes[i] = static_cast<uint8_t>(address.number >> (address.bits - 8 * (i + 1)));
  return LibAddress(nl_addr_build(address.bits == 32 ? AF_INET : AF_INET6, bytes.data(), size));
}

// Throws KernelError if there is none.
inline int indexOf(const std::string& device) {
  int index = static_cast<int>(::if_nametoindex(device.c_str()));
  if (index == 0) throw KernelError("there is no device " + device);
  return index;
}

// Empty if there is none.
inline std::string nameOf(nl_cache* links, int index) {
  rtnl_link* found = rtnl_link_get(links, index);
  if (!found) return {};
  Link link(found);
  return rtnl_link_get_name(found);
}

inline Socket connected(int protocol = NETLINK_ROUTE) {
  Socket socket(nl_socket_alloc());
  if (!socket) throw KernelError("no memory for a netlink socket");
  check(nl_connect(socket.get(), protocol), "netlink");
  return socket;
}

inline Cache linksOf(nl_sock* socket) {
  nl_cache* links = nullptr;
  check(rtnl_link_alloc_cache(socket, AF_UNSPEC, &links), "list of devices");
  return Cache(links);
}

template <class T, class Owner, class Visit>
void each(const Owner& cache, Visit visit) {
  for (nl_object* at = nl_cache_get_first(cache.get()); at; at = nl_cache_get_next(at))
    visit(reinterpret_cast<T*>(at));
}

}  // namespace overlay::libnl
