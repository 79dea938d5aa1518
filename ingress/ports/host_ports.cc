#include "ingress/ports/host_ports.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <fstream>
#include <memory>
#include <sstream>
#include <vector>

#include "overlay/kernel/netlink.h"

namespace ingress {
namespace {

// States of sockets (proc(5)): of TCP those that listen, of UDP those without a peer.
constexpr std::string_view listens = "0A", hasNoPeer = "07";

std::string_view nextWord(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(word.size());
  return word;
}

bool isListening(const ListedSocket& socket) {
  return socket.state == listens || socket.state == hasNoPeer;
}

// An IPv4 address has only the first word. The words are in network byte order.
using AddressWords = std::array<uint32_t, 4>;
bool isLoopbackAddress(const AddressWords& words, bool isV6) {
  const auto isOfNet127 = [](uint32_t word) { return ntohl(word) >> 24 == IN_LOOPBACKNET; };
  if (!isV6) return isOfNet127(words[0]);
  if (words[0] != 0 || words[1] != 0) return false;
  return words[2] == 0 ? ntohl(words[3]) == 1 : ntohl(words[2]) == 0xffff && isOfNet127(words[3]);
}

// The kernel prints each word as a hexadecimal number.
bool isLoopbackAddress(std::string_view hex) {
  constexpr size_t digits = 8;
  AddressWords words{};
  for (size_t i = 0; i < words.size() && digits * (i + 1) <= hex.size(); i++)
    std::from_chars(&hex[digits * i], hex.data() + digits * (i + 1), words[i], 16);
  return isLoopbackAddress(words, hex.size() > digits);
}

// By sock_diag(7), which looks at listeners alone: for /proc/net/tcp the kernel walks its table of
// all connections, which takes milliseconds. Empty if the kernel lacks that module.
std::vector<ListedSocket> tcpListeners(uint8_t family) {
  std::unique_ptr<nl_sock, decltype(&nl_socket_free)> socket(nl_socket_alloc(), nl_socket_free);
  inet_diag_req_v2 request{};
  request.sdiag_family = family;
  request.sdiag_protocol = IPPROTO_TCP;
  request.idiag_states = 1U << TCP_LISTEN;
  if (!socket || nl_connect(socket.get(), NETLINK_SOCK_DIAG) < 0 ||
      nl_send_simple(socket.get(), SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &request, sizeof request) < 0)
    return {};
  std::vector<ListedSocket> ports;
  try {
    overlay::eachAnswer(socket.get(), "list of sockets", [&](nl_msg* message) {
      const nlmsghdr* header = nlmsg_hdr(message);
      if (!nlmsg_valid_hdr(header, sizeof(inet_diag_msg))) return;
      const inet_diag_sockid& id = static_cast<inet_diag_msg*>(nlmsg_data(header))->id;
      const bool isLoopback = isLoopbackAddress(std::to_array(id.idiag_src), family == AF_INET6);
      ports.push_back({ntohs(id.idiag_sport), listens, isLoopback});
    });
  } catch (const overlay::KernelError&) {
    return {};
  }
  return ports;
}

}  // namespace

void eachSocket(std::string_view table, const std::function<void(const ListedSocket&)>& visit) {
  while (!table.empty()) {
    std::string_view line = table.substr(0, table.find('\n'));
    table.remove_prefix(std::min(line.size() + 1, table.size()));
    nextWord(line);  // its number
    std::string_view own = nextWord(line);
    nextWord(line);  // the peer
    std::string_view state = nextWord(line);
    size_t colon = own.find(':');
    if (colon == own.npos) continue;
    uint16_t port = 0;
    const char* last = own.data() + own.size();
    auto [end, error] = std::from_chars(own.data() + colon + 1, last, port, 16);
    if (error == std::errc() && end == last && port)
      visit({port, state, isLoopbackAddress(own.substr(0, colon))});
  }
}

std::set<uint16_t> listeningPorts(std::string_view table) {
  std::set<uint16_t> ports;
  eachSocket(table, [&ports](const ListedSocket& each) {
    if (isListening(each)) ports.insert(each.port);
  });
  return ports;
}

HostListeners hostListeners() {
  HostListeners all;
  auto add = [&all](const std::string& protocol, const ListedSocket& socket) {
    if (isListening(socket))
      (socket.isLoopback ? all.loopback : all.outside).emplace(protocol, socket.port);
  };
  auto read = [&add](const std::string& protocol) {
    for (const char* family : {"", "6"}) {
      std::stringstream table;
      table << std::ifstream("/proc/self/net/" + protocol + family).rdbuf();
      eachSocket(table.view(), [&](const ListedSocket& each) { add(protocol, each); });
    }
  };
  for (uint8_t family : {AF_INET, AF_INET6}) {
    for (const ListedSocket& each : tcpListeners(family)) add("tcp", each);
  }
  if (all == HostListeners()) read("tcp");  // droverd listens itself, so the kernel could not tell
  read("udp");
  return all;
}

HostPorts hostPorts() {
  HostListeners all = hostListeners();
  all.outside.merge(all.loopback);
  return std::move(all.outside);
}

}  // namespace ingress
