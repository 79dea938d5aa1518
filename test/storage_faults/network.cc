#include "test/storage_faults/network.h"

#include <arpa/inet.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>
#include <map>
#include <set>
#include <string_view>

namespace storage_faults {
namespace {

struct Connection {
  in_addr_t from = 0;
  sockaddr_in to{};
};

in_addr_t actor = 0;
std::set<in_addr_t> disconnected;
std::map<int, Connection> connections;  // by descriptor, which may have been closed since

// Gossip uses mapped IPv4 addresses. Nothing leaves loopback.
bool isReachable(const sockaddr* destination) {
  in_addr_t to = 0;
  if (destination && destination->sa_family == AF_INET) {
    to = reinterpret_cast<const sockaddr_in*>(destination)->sin_addr.s_addr;
  } else if (destination && destination->sa_family == AF_INET6) {
    const in6_addr& address = reinterpret_cast<const sockaddr_in6*>(destination)->sin6_addr;
    if (IN6_IS_ADDR_V4MAPPED(&address)) to = address.s6_addr32[3];
  } else {
    return true;
  }
  return ntohl(to) >> 24 == IN_LOOPBACKNET &&
         (to == actor || (!disconnected.contains(actor) && !disconnected.contains(to)));
}

// BBR, the default of some kernels, paces packets with a timer that the virtual clock would
// overtake.
void disablePacing(int fd) {
  constexpr std::string_view algorithm = "reno";
  ::setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, algorithm.data(), algorithm.size());
}

bool isStillOpen(int fd, const Connection& connection) {
  sockaddr_in peer{};
  socklen_t size = sizeof peer;
  return ::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) == 0 &&
         peer.sin_family == AF_INET && peer.sin_port == connection.to.sin_port &&
         peer.sin_addr.s_addr == connection.to.sin_addr.s_addr;
}

}  // namespace

void actAs(const std::string& address) {
  actor = ::inet_addr(address.c_str());
}

void setConnected(const std::string& address, bool isConnected) {
  const in_addr_t host = ::inet_addr(address.c_str());
  if (isConnected) {
    disconnected.erase(host);
    return;
  }
  disconnected.insert(host);
  for (const auto& [fd, each] : connections) {
    if ((each.from == host) != (each.to.sin_addr.s_addr == host) && isStillOpen(fd, each))
      ::shutdown(fd, SHUT_RDWR);
  }
}

}  // namespace storage_faults

extern "C" int connect(int fd, const sockaddr* to, socklen_t size) {
  using namespace storage_faults;
  if (!isReachable(to)) {
    errno = EHOSTUNREACH;
    return -1;
  }
  if (to->sa_family == AF_INET)
    connections[fd] = {actor, *reinterpret_cast<const sockaddr_in*>(to)};
  disablePacing(fd);
  return static_cast<int>(::syscall(SYS_connect, fd, to, size));
}

extern "C" int listen(int fd, int backlog) noexcept {
  storage_faults::disablePacing(fd);
  return static_cast<int>(::syscall(SYS_listen, fd, backlog));
}

extern "C" ssize_t sendto(int fd, const void* bytes, size_t count, int flags, const sockaddr* to,
                          socklen_t size) {
  if (!storage_faults::isReachable(to)) return static_cast<ssize_t>(count);
  return ::syscall(SYS_sendto, fd, bytes, count, flags, to, size);
}

// base::Stream::untilTaken would wait for TCP's delayed ACK, which takes real time. On loopback,
// the bytes that were sent have arrived.
extern "C" int ioctl(int fd, unsigned long request, ...) noexcept {
  va_list arguments;
  va_start(arguments, request);
  void* argument = va_arg(arguments, void*);
  va_end(arguments);
  if (request == SIOCOUTQ && ::syscall(SYS_ioctl, fd, SIOCOUTQNSD, argument) == 0) return 0;
  return static_cast<int>(::syscall(SYS_ioctl, fd, request, argument));
}
