#include "ingress/ports/loopback_relay.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/acceptor.h"
#include "base/stream.h"
#include "base/tunnel.h"
#include "docker/joined_ports.h"

namespace ingress {
namespace {

// Of all processes of this host together: they shall not take droverd's descriptors from others.
constexpr size_t maxConnections = 1'000;
constexpr base::milliseconds connectTimeout(10'000);
// From linux/netfilter_ipv6/ip6_tables.h, which does not go together with netinet/in.h.
constexpr int originalDestination = 80;

// The port that the client has asked for; 0 if no rule has sent it here.
uint16_t askedPort(int client) {
  sockaddr_in6 asked{};
  socklen_t size = sizeof asked;
  // A connection that tproxy has delivered still has its port.
  if (::getsockname(client, reinterpret_cast<sockaddr*>(&asked), &size) == 0 &&
      ntohs(asked.sin6_port) != loopbackRelayPort)
    return ntohs(asked.sin6_port);
  bool isKnown = ::getsockopt(client, IPPROTO_IPV6, originalDestination, &asked, &size) == 0;
  return isKnown ? ntohs(asked.sin6_port) : 0;
}

}  // namespace

// A client that goes away is none of our faults.
LoopbackRelay::LoopbackRelay(base::Loop& loop, base::Log& log)
    : loop_(loop), log_(log), tasks_([](std::exception_ptr) {}) {}

void LoopbackRelay::follow(catalog::RecordFeed& feed) {
  feed.onMembership(
      {[this](const cluster::Endpoint&) { start(); }, [this] { tasks_.cancelAll(); }});
}

void LoopbackRelay::start() {
  try {
    base::Fd listener = base::listenTcp("::1", loopbackRelayPort);
    const int on = 1;
    if (::setsockopt(listener.get(), IPPROTO_IPV6, IPV6_TRANSPARENT, &on, sizeof on) != 0)
      log_.warn("cannot relay IPv6 clients to containers that have only an IPv4 address");
    tasks_.spawn(listen(std::move(listener)));
  } catch (const std::exception& failed) {
    log_.debug("failed to publish routing mesh ports on [::1]", {{"reason", failed.what()}});
  }
}

base::Task<> LoopbackRelay::listen(base::Fd listener) {
  std::function<void(base::Fd)> accepted = [this](base::Fd client) { accept(std::move(client)); };
  std::function<void(std::string)> exhausted = [this](std::string why) {
    log_.warn("cannot accept connections on [::1], retrying", {{"reason", std::move(why)}});
  };
  co_await base::acceptAll(loop_, listener.get(), std::move(accepted), std::move(exhausted));
}

void LoopbackRelay::accept(base::Fd client) {
  if (open_ < maxConnections) tasks_.spawn(pass(std::move(client)));
}

base::Task<> LoopbackRelay::pass(base::Fd accepted) {
  struct Open {
    size_t& count;
    explicit Open(size_t& all) : count(all) { count++; }
    ~Open() { count--; }
  } open(open_);
  uint16_t port = askedPort(accepted.get());
  if (port == 0) co_return;
  base::Stream client(loop_, std::move(accepted));
  // The rules serve every loopback address. This one leads to no program that listens on 127.0.0.1.
  const std::string address = docker::joinedPortAddress(port);
  std::unique_ptr<base::Stream> server =
      co_await base::Stream::connectTcp(loop_, address, port, connectTimeout);
  co_await base::tunnel(client, *server);
}

}  // namespace ingress
