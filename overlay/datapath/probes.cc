#include "overlay/datapath/probes.h"

#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "base/poll.h"

namespace overlay {
namespace {

constexpr size_t ipHead = 40;  // of IPv6

// What is sent, and comes back as it was.
struct Question {
  icmp6_hdr head{};
  uint64_t askedAt = 0;  // of the loop's clock
  uint64_t size = 0;     // of the whole packet; 0: as small as can be
};

sockaddr_in6 socketAddress(const Address& address) {
  sockaddr_in6 to{};
  to.sin6_family = AF_INET6;
  for (int i = 0; i < 16; i++)
    to.sin6_addr.s6_addr[i] = static_cast<uint8_t>(address.number >> (120 - 8 * i));
  return to;
}

Address addressIn(const sockaddr_in6& from) {
  Address address{128};
  for (uint8_t each : from.sin6_addr.s6_addr) address.number = address.number << 8 | each;
  return address;
}

uint16_t ourNumber() {
  return static_cast<uint16_t>(::getpid());
}

// Hears answers only.
base::Fd echoSocket() {
  base::Fd socket(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6));
  if (!socket) return socket;
  icmp6_filter filter;
  ICMP6_FILTER_SETBLOCKALL(&filter);
  ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
  ::setsockopt(socket.get(), IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter);
  int whole = 1;
  ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_DONTFRAG, &whole, sizeof whole);
  return socket;
}

}  // namespace

Probes::Probes(const catalog::Runtime& runtime, std::function<void()> looked,
               std::function<void()> cutOffChanged)
    : loop_(runtime.loop),
      log_(runtime.log),
      looked_(std::move(looked)),
      cutOffChanged_(std::move(cutOffChanged)),
      controller_(runtime, {.name = "overlay-probes", .runsOn = catalog::RunsOn::demand},
                  [this] { askAll(); }),
      downProbes_(runtime, {.name = "overlay-down-probes", .runsOn = catalog::RunsOn::demand},
                  [this] { askDown(); }) {}

void Probes::ask(const std::set<Address>& peers, const std::set<Address>& down, uint32_t mtu) {
  table_.setPeers(peers, mtu, loop_.now());
  table_.setDown(down);
  compareCutOff();
  if (peers.empty() && down.empty()) {
    controller_.cancelTasks();
    socket_ = {};
    return;
  }
  if (!down.empty()) downProbes_.wakeAfter(probeDownEvery);
  if (socket_) return;
  socket_ = echoSocket();
  if (!socket_) {
    log_.debug("cannot probe other hosts: CAP_NET_RAW is missing");
    table_.setPeers({}, mtu, loop_.now());
    return;
  }
  controller_.spawn(hear());
  controller_.wake();
}

void Probes::askAll() {
  if (!socket_) return;
  controller_.wakeAfter(probeEvery);
  number_++;
  for (const auto& [peer, since] : table_.peers()) {
    for (uint32_t size : table_.sizesFor(peer, loop_.now())) send(peer, size);
  }
  looked_();
}

void Probes::askDown() {
  if (!socket_) return;
  const std::vector<Address> down = table_.probeDown();
  for (const Address& each : down) send(each, 0);
  compareCutOff();
  if (!down.empty())
    downProbes_.wakeAfter(cutOff_.size() == down.size() ? probeEvery : probeDownEvery);
}

void Probes::send(const Address& peer, uint32_t size) {
  Question question;
  question.head.icmp6_type = ICMP6_ECHO_REQUEST;
  question.head.icmp6_id = htons(ourNumber());
  question.head.icmp6_seq = htons(number_);
  question.askedAt = loop_.readClock();
  question.size = size;
  std::vector<char> packet(std::max(size_t{size}, ipHead + sizeof question) - ipHead);
  std::memcpy(packet.data(), &question, sizeof question);
  const sockaddr_in6 to = socketAddress(peer);
  // Whether it could be sent the answer tells.
  ::sendto(socket_.get(), packet.data(), packet.size(), 0, reinterpret_cast<const sockaddr*>(&to),
           sizeof to);
}

void Probes::compareCutOff() {
  if (std::exchange(cutOff_, table_.cutOff()) != table_.cutOff()) cutOffChanged_();
}

base::Task<> Probes::hear() {
  base::Poll poll(loop_, socket_.get());
  for (;;) {
    co_await poll.readable();
    for (;;) {
      Question answer;
      sockaddr_in6 from{};
      socklen_t size = sizeof from;
      ssize_t got = ::recvfrom(socket_.get(), &answer, sizeof answer, 0,
                               reinterpret_cast<sockaddr*>(&from), &size);
      if (got < 0) break;
      bool isOurs = got == sizeof answer && answer.head.icmp6_id == htons(ourNumber());
      uint64_t now = loop_.readClock();
      if (!isOurs || answer.askedAt > now) continue;
      std::chrono::microseconds roundTrip((now - answer.askedAt) / 1000);
      table_.heard(addressIn(from), static_cast<uint32_t>(answer.size), roundTrip, loop_.now());
      if (!cutOff_.empty()) compareCutOff();
    }
  }
}

}  // namespace overlay
