#include "ingress/ports/host_ports.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <memory>
#include <sstream>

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

// By sock_diag(7), which looks at listeners alone: for /proc/net/tcp the kernel walks its table of
// all connections, which takes milliseconds. Empty if the kernel lacks that module.
std::set<uint16_t> tcpListeners(uint8_t family) {
  std::unique_ptr<nl_sock, decltype(&nl_socket_free)> socket(nl_socket_alloc(), nl_socket_free);
  inet_diag_req_v2 request{};
  request.sdiag_family = family;
  request.sdiag_protocol = IPPROTO_TCP;
  request.idiag_states = 1U << TCP_LISTEN;
  if (!socket || nl_connect(socket.get(), NETLINK_SOCK_DIAG) < 0 ||
      nl_send_simple(socket.get(), SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &request, sizeof request) < 0)
    return {};
  std::set<uint16_t> ports;
  try {
    overlay::eachAnswer(socket.get(), "list of sockets", [&](nl_msg* message) {
      const nlmsghdr* header = nlmsg_hdr(message);
      if (nlmsg_valid_hdr(header, sizeof(inet_diag_msg)))
        ports.insert(ntohs(static_cast<inet_diag_msg*>(nlmsg_data(header))->id.idiag_sport));
    });
  } catch (const overlay::KernelError&) {
    return {};
  }
  return ports;
}

}  // namespace

void eachSocket(std::string_view table,
                const std::function<void(uint16_t port, std::string_view state)>& visit) {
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
    if (error == std::errc() && end == last && port) visit(port, state);
  }
}

std::set<uint16_t> listeningPorts(std::string_view table) {
  std::set<uint16_t> ports;
  eachSocket(table, [&ports](uint16_t port, std::string_view state) {
    if (state == listens || state == hasNoPeer) ports.insert(port);
  });
  return ports;
}

HostPorts hostPorts() {
  HostPorts all;
  auto read = [&all](const std::string& protocol) {
    for (const char* family : {"", "6"}) {
      std::stringstream table;
      table << std::ifstream("/proc/self/net/" + protocol + family).rdbuf();
      for (uint16_t port : listeningPorts(table.view())) all.emplace(protocol, port);
    }
  };
  for (uint8_t family : {AF_INET, AF_INET6}) {
    for (uint16_t port : tcpListeners(family)) all.emplace("tcp", port);
  }
  if (all.empty()) read("tcp");  // droverd listens itself, so the kernel could not tell
  read("udp");
  return all;
}

}  // namespace ingress
