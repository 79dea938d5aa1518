#include "overlay/kernel/announcement.h"

#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <string_view>
#include <system_error>

#include "base/fd.h"
#include "overlay/kernel/packet_bytes.h"

namespace overlay {
namespace {

// ff02::1, all nodes of the link, and its MAC (RFC 2464, section 7).
constexpr std::string_view allNodes("\xff\x02\0\0\0\0\0\0\0\0\0\0\0\0\0\x01", 16);
constexpr std::string_view allNodesMac("\x33\x33\0\0\0\x01", 6);
constexpr char hopLimit = '\xff';  // others are not believed

std::string neighborAdvertisement(const Address& address, const Mac& mac) {
  constexpr uint16_t overrides = 0x2000, targetMac = ND_OPT_TARGET_LINKADDR << 8 | 1;
  auto message = [&](uint16_t sum) {
    return bytes({ND_NEIGHBOR_ADVERT << 8, sum, overrides, 0}) + bytes(address) +
           bytes({targetMac}) + bytes(mac);
  };
  auto size = static_cast<uint16_t>(message(0).size());
  std::string ends = bytes(address) + std::string(allNodes);
  // With the pseudo-header of RFC 8200, section 8.1.
  uint16_t sum = checksum(ends + bytes({0, size, 0, IPPROTO_ICMPV6}) + message(0));
  std::string head = bytes({0x6000, 0, size}) + static_cast<char>(IPPROTO_ICMPV6) + hopLimit;
  return head + ends + message(sum);
}

std::string arpReply(const Address& address, const Mac& mac) {
  constexpr uint16_t ethernet = 1, sizes = 6 << 8 | 4, reply = 2;
  std::string own = bytes(mac) + bytes(address);
  return bytes({ethernet, ETHERTYPE_IP, sizes, reply}) + own + own;
}

}  // namespace

std::string announcementFrame(const Address& address, const Mac& mac) {
  if (address.bits == 32)
    return std::string(6, '\xff') + bytes(mac) + bytes({ETHERTYPE_ARP}) + arpReply(address, mac);
  return std::string(allNodesMac) + bytes(mac) + bytes({ETHERTYPE_IPV6}) +
         neighborAdvertisement(address, mac);
}

void announce(const std::vector<TunnelChanges::Entry>& answers, const Tunnels& tunnels) {
  if (answers.empty()) return;
  base::Fd socket(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0));
  if (!socket) throw std::system_error(errno, std::generic_category(), "socket for announcements");
  for (const TunnelChanges::Entry& each : answers) {
    auto tunnel = tunnels.find(each.device);
    if (tunnel == tunnels.end()) continue;
    std::string frame = announcementFrame(each.address, each.mac);
    sockaddr_ll to{};
    to.sll_family = AF_PACKET;
    to.sll_ifindex = static_cast<int>(::if_nametoindex(tunnel->second.bridge.c_str()));
    // A bridge that has gone meanwhile has no containers either.
    ::sendto(socket.get(), frame.data(), frame.size(), 0, reinterpret_cast<const sockaddr*>(&to),
             sizeof to);
  }
}

}  // namespace overlay
