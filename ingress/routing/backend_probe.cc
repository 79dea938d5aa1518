#include "ingress/routing/backend_probe.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <memory>
#include <vector>

#include "base/fd.h"

namespace ingress {
namespace {

constexpr size_t maxPendingProbes = 512;
constexpr std::chrono::milliseconds probeTimeout(3'000);  // allows for one lost SYN
constexpr int probePollMilliseconds = 100;

struct PendingProbe {
  const ProbeTarget* target = nullptr;
  base::Fd socket;
  std::chrono::steady_clock::time_point deadline;
  bool awaitsResponse = false;
};

ProbeResult checkResultOf(const PendingProbe& probe) {
  constexpr size_t statusAt = std::string_view("HTTP/1.1 ").size();
  std::array<char, statusAt + 3> line{};
  uint64_t status = 0;
  if (::recv(probe.socket.get(), line.data(), line.size(), 0) == std::ssize(line))
    std::from_chars(line.data() + statusAt, line.data() + line.size(), status);
  const uint64_t expected = probe.target->status;
  const bool passes = expected ? status == expected : status >= 200 && status < 400;
  return passes ? ProbeResult::accepted : ProbeResult::failsCheck;
}

ProbeResult probeResultOf(int error) {
  if (error == 0) return ProbeResult::accepted;
  return error == ECONNREFUSED ? ProbeResult::refused : ProbeResult::noResponse;
}

// Adds the probe to `pending`, or its result to `results` if it ends at once.
void startProbe(const ProbeTarget& target, std::vector<PendingProbe>& pending,
                ProbeResults& results) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(target.address.c_str(), std::to_string(target.port).c_str(), &hints, &found)) {
    results[target] = ProbeResult::noResponse;
    return;
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> address(found, ::freeaddrinfo);
  base::Fd socket(::socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return;
  // The kernel delays the handshake's last ACK, and closing the socket sends a reset instead.
  const int off = 0;
  const linger reset{1, 0};
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off);
  ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  const int error = ::connect(socket.get(), address->ai_addr, address->ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    pending.push_back(
        {&target, std::move(socket), std::chrono::steady_clock::now() + probeTimeout});
  } else {
    results[target] = probeResultOf(error);
  }
}

void collectProbes(std::vector<PendingProbe>& pending, ProbeResults& results) {
  std::vector<pollfd> polled;
  polled.reserve(pending.size());
  for (const PendingProbe& each : pending)
    polled.push_back(
        {each.socket.get(), static_cast<int16_t>(each.awaitsResponse ? POLLIN : POLLOUT), 0});
  const auto now = std::chrono::steady_clock::now();
  ::poll(polled.data(), polled.size(), probePollMilliseconds);
  for (size_t i = 0; i < pending.size(); i++) {
    if (polled[i].revents == 0 && now < pending[i].deadline) continue;
    int error = ETIMEDOUT;
    socklen_t size = sizeof error;
    if (polled[i].revents != 0) ::getsockopt(polled[i].fd, SOL_SOCKET, SO_ERROR, &error, &size);
    const std::string& request = pending[i].target->request;
    if (error == 0 && !request.empty() && !pending[i].awaitsResponse) {
      ::send(polled[i].fd, request.data(), request.size(), MSG_NOSIGNAL);
      pending[i].awaitsResponse = true;
      pending[i].deadline = now + pending[i].target->timeout;
      continue;
    }
    results[*pending[i].target] =
        pending[i].awaitsResponse ? checkResultOf(pending[i]) : probeResultOf(error);
    pending[i].socket = base::Fd();
  }
  std::erase_if(pending, [](const PendingProbe& each) { return !each.socket; });
}

}  // namespace

ProbeResults probeServers(const std::set<ProbeTarget>& targets) {
  ProbeResults results;
  std::vector<PendingProbe> pending;
  for (auto next = targets.begin(); next != targets.end() || !pending.empty();) {
    while (next != targets.end() && pending.size() < maxPendingProbes)
      startProbe(*next++, pending, results);
    if (!pending.empty()) collectProbes(pending, results);
  }
  return results;
}

}  // namespace ingress
