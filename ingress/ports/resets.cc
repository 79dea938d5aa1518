#include "ingress/ports/resets.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "base/fd.h"
#include "overlay/kernel/libnl.h"
#include "overlay/kernel/packet_bytes.h"

namespace ingress {
namespace {

sa_family_t socketFamily(const overlay::Address& address) {
  return address.bits == 32 ? AF_INET : AF_INET6;
}

void copyAddress(const overlay::Address& address, void* to) {
  overlay::bytes(address).copy(static_cast<char*>(to), sizeof(in6_addr));
}

// For raw sockets, which have no port.
struct RawAddress {
  explicit RawAddress(const overlay::Address& address) {
    storage.ss_family = socketFamily(address);
    if (address.bits == 32) copyAddress(address, &reinterpret_cast<sockaddr_in&>(storage).sin_addr);
    if (address.bits != 32)
      copyAddress(address, &reinterpret_cast<sockaddr_in6&>(storage).sin6_addr);
  }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr_storage storage{};
};

}  // namespace

void abortSocket(const MeshTarget& client, const MeshTarget& server) {
  inet_diag_req_v2 request{};
  request.sdiag_family = static_cast<uint8_t>(socketFamily(client.address));
  request.sdiag_protocol = IPPROTO_TCP;
  request.id.idiag_sport = htons(client.port);
  request.id.idiag_dport = htons(server.port);
  copyAddress(client.address, request.id.idiag_src);
  copyAddress(server.address, request.id.idiag_dst);
  request.id.idiag_cookie[0] = request.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const overlay::libnl::Socket socket = overlay::libnl::connected(NETLINK_SOCK_DIAG);
  nl_send_simple(socket.get(), SOCK_DESTROY, NLM_F_REQUEST, &request, sizeof request);
}

void provokeReset(const MeshTarget& client, const MeshTarget& server) {
  constexpr uint16_t headerSize = 20, offsetAndAck = (headerSize / 4) << 12 | 0x10;
  const auto segment = [&](uint16_t sum) {
    return overlay::bytes({server.port, client.port, 0, 0, 0, 0, offsetAndAck, UINT16_MAX, sum, 0});
  };
  // The pseudo-headers of IPv4 and IPv6 have the same sum.
  const std::string packet =
      segment(overlay::checksum(overlay::bytes(server.address) + overlay::bytes(client.address) +
                                overlay::bytes({IPPROTO_TCP, headerSize}) + segment(0)));
  const base::Fd socket(
      ::socket(socketFamily(server.address), SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP));
  const RawAddress from(server.address), to(client.address);
  // If it cannot be sent, the connection ends with the client's next packet.
  if (socket && ::bind(socket.get(), from.get(), sizeof from) == 0)
    ::sendto(socket.get(), packet.data(), packet.size(), 0, to.get(), sizeof to);
}

}  // namespace ingress
