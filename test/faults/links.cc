#include "test/faults/links.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

#include "base/fd.h"
#include "overlay/kernel/nftables.h"

namespace faults {
namespace {

in_addr actor{};
sockaddr_in forwarded{};

[[noreturn]] void fail(const char* what) {
  throw std::system_error(errno, std::generic_category(), what);
}

void setLoopbackUp() {
  base::Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::memcpy(request.ifr_name, "lo", 3);
  request.ifr_flags = IFF_UP;
  if (::ioctl(socket.get(), SIOCSIFFLAGS, &request) != 0) fail("cannot set loopback up");
}

}  // namespace

Links::Links() {
  if (::unshare(CLONE_NEWNET) != 0) fail("cannot make a network, which needs root");
  setLoopbackUp();
}

void Links::actAs(const std::string& address) {
  ::inet_pton(AF_INET, address.c_str(), &actor);
}

void Links::forwardTo(const std::string& address, uint16_t port) {
  forwarded.sin_family = AF_INET;
  forwarded.sin_port = htons(port);
  ::inet_pton(AF_INET, address.c_str(), &forwarded.sin_addr);
}

void Links::cut(const std::string& one, const std::string& other) {
  cut_.insert({one, other});
  cut_.insert({other, one});
  tellKernel();
}

void Links::mend(const std::string& one, const std::string& other) {
  cut_.erase({one, other});
  cut_.erase({other, one});
  tellKernel();
}

void Links::mendAll() {
  cut_.clear();
  tellKernel();
}

void Links::tellKernel() {
  static overlay::RuleTables standing;
  overlay::RuleTable table{"ip links", {}, {}};
  table.rules = overlay::declared("cut", "ipv4_addr . ipv4_addr") +
                "chain input {\ntype filter hook input priority 0;\n"
                "ip saddr . ip daddr @cut drop\n}\n";
  for (const auto& [from, to] : cut_) table.elements["cut"].insert(from + " . " + to);
  overlay::putTables({table}, standing);
}

}  // namespace faults

extern "C" int connect(int fd, const sockaddr* to, socklen_t size) {
  if (to->sa_family == AF_INET && faults::actor.s_addr != 0) {
    sockaddr_in from{};
    from.sin_family = AF_INET;
    from.sin_addr = faults::actor;
    int yes = 1;
    ::setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &yes, sizeof yes);
    ::bind(fd, reinterpret_cast<const sockaddr*>(&from), sizeof from);
    bool isHost =
        ntohl(reinterpret_cast<const sockaddr_in*>(to)->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    if (!isHost && faults::forwarded.sin_port)
      to = reinterpret_cast<const sockaddr*>(&faults::forwarded);
  }
  return static_cast<int>(::syscall(SYS_connect, fd, to, size));
}
