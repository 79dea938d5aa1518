#include "dns/redirect.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <system_error>
#include <thread>

#include "base/acceptor.h"
#include "base/command.h"
#include "base/descriptor_passing.h"
#include "dns/datagrams.h"
#include "overlay/kernel/rule_table.h"

namespace dns {
namespace {

constexpr const char* helperSocket = "/run/drover-dns-helper.sock";

// The engine's own rules have already changed a query's port when it reaches `divert`. tproxy does
// nothing if no transparent socket has the port. Bit 80 of a UDP datagram is DNS's flag QR.
constexpr const char* redirectChains = R"(
define returned = 0x64726e73
chain sent {
udp dport $port update @lease { ip daddr } drop
@th,80,1 1 udp sport set 53 notrack accept
udp sport set udp dport udp dport set 53 meta mark set $returned
ip saddr set 127.0.0.1 ip daddr set 127.0.0.11
}
chain output {
type filter hook output priority -300;
ip saddr 127.0.0.11 udp sport $port goto sent
}
chain divert {
udp length 20-1240 ct original proto-dst 53 @th,80,1 0 tproxy to 127.0.0.11:$port
}
chain prerouting {
type filter hook prerouting priority -150;
meta l4proto udp ip saddr 127.0.0.1 ip daddr @lease meta mark != $returned goto divert
}
)";

std::string redirectRules(uint16_t port) {
  const std::string lease = "ipv4_addr\nsize 8\nflags dynamic, timeout\ntimeout " +
                            std::to_string(redirectLease.count()) + "s";
  return "define port = " + std::to_string(port) + "\n" +
         overlay::replacementBy(
             {"ip drover_dns", overlay::declared("lease", lease) + redirectChains, {}});
}

void require(bool hasSucceeded, const char* step) {
  if (!hasSucceeded) throw std::system_error(errno, std::generic_category(), step);
}

sockaddr_in ownAddress(const base::Fd& socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return address;
}

bool setTransparent(const base::Fd& socket, int isOn) {
  return ::setsockopt(socket.get(), SOL_IP, IP_TRANSPARENT, &isOn, sizeof isOn) == 0;
}

// nft reads the container's own rules, so it gets no other capability.
void keepOnlyNetAdmin() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> sets{};
  sets[0].effective = sets[0].permitted = CAP_TO_MASK(CAP_NET_ADMIN);
  require(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
              ::syscall(SYS_capset, &header, sets.data()) == 0,
          "cannot drop capabilities");
}

// Changes the namespace and the capabilities of the calling thread for good.
base::Fd enterAndRedirect(const base::Fd& sandbox) {
  require(::setns(sandbox.get(), CLONE_NEWNET) == 0, "cannot enter the network namespace");
  keepOnlyNetAdmin();
  base::Fd socket = base::listenUdp("127.0.0.11", 0);
  require(setTransparent(socket, 1), "cannot make the socket transparent");
  base::runOrThrow({"nft", "-f", "-"}, redirectRules(ntohs(ownAddress(socket).sin_port)));
  return socket;
}

base::Fd redirectInThread(const base::Fd& sandbox) {
  base::Fd socket;
  std::exception_ptr error;
  std::thread([&] {
    try {
      socket = enterAndRedirect(sandbox);
    } catch (...) {
      error = std::current_exception();
    }
  }).join();
  if (error) std::rethrow_exception(error);
  return socket;
}

}  // namespace

base::Fd openRedirect(const std::string& sandbox) {
  std::vector<base::Fd> request;
  request.emplace_back(::open(sandbox.c_str(), O_RDONLY | O_CLOEXEC));
  require(static_cast<bool>(request.front()), "cannot open the network namespace");
  const base::Fd helper = base::connectForDescriptors(helperSocket);
  if (!helper) return redirectInThread(request.front());
  std::vector<base::Fd> response;
  if (base::sendDescriptors(helper, request)) response = base::receiveDescriptors(helper);
  if (response.empty())
    throw std::runtime_error("the helper failed; see journalctl -u 'drover-dns-helper@*'");
  return std::move(response.front());
}

void renewRedirect(const base::Fd& socket) {
  const sockaddr_in own = ownAddress(socket);
  ::sendto(socket.get(), "", 0, 0, reinterpret_cast<const sockaddr*>(&own), sizeof own);
}

void endRedirect(const base::Fd& socket) {
  // The container can still send to the socket's own port, so the number is limited.
  constexpr int maxWaiting = 1'000;
  setTransparent(socket, 0);
  std::array<char, maxQuestion> query{};
  for (int i = 0; i < maxWaiting; i++) {
    sockaddr client{};
    socklen_t size = sizeof client;
    const ssize_t length = ::recvfrom(socket.get(), query.data(), query.size(), 0, &client, &size);
    if (length < 0) return;
    if (isRedirected({query.data(), static_cast<size_t>(length)}))
      ::sendto(socket.get(), query.data(), static_cast<size_t>(length), 0, &client, size);
  }
}

bool isRedirected(std::string_view message) {
  constexpr size_t header = 12, longest = 1232;
  constexpr uint8_t isResponse = 0x80;
  return message.size() >= header && message.size() <= longest && !(message[2] & isResponse);
}

int helperCommand() {
  const base::Fd connection(STDIN_FILENO);
  const std::vector<base::Fd> request = base::receiveDescriptors(connection);
  if (request.size() != 1)
    throw std::runtime_error("dns-helper expects one network namespace on its standard input");
  std::vector<base::Fd> response;
  response.push_back(enterAndRedirect(request.front()));
  require(base::sendDescriptors(connection, response), "cannot send the socket");
  return 0;
}

}  // namespace dns
