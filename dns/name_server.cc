#include "dns/name_server.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <exception>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/acceptor.h"
#include "base/kept_sockets.h"
#include "base/stream.h"
#include "dns/datagrams.h"
#include "dns/message.h"

namespace dns {
namespace {

constexpr size_t maxAskers = 1'000, maxConnections = 20;  // over TCP, and of each
// For questions that come while droverd is started anew.
constexpr int roomForWaiting = 4 * 1024 * 1024;
// Between two questions of a connection, and for the whole of one.
constexpr base::milliseconds idleLimit(10'000);

overlay::Address addressIn(const sockaddr_storage& from) {
  if (from.ss_family == AF_INET)
    return {32, ntohl(reinterpret_cast<const sockaddr_in&>(from).sin_addr.s_addr)};
  overlay::Address address{128};
  for (uint8_t each : reinterpret_cast<const sockaddr_in6&>(from).sin6_addr.s6_addr)
    address.number = address.number << 8 | each;
  return address;
}

// Of one connection.
struct Pending {
  uint64_t number = 0;  // of the question that is being answered
  std::string answer;
  bool isLate = false;
  base::Event answered;
};

// The names of its two sockets, of those that are kept.
std::string keptName(const char* protocol, const std::string& host, uint16_t port) {
  return std::string("names-") + protocol + "-" + host + "-" + std::to_string(port);
}

// What an earlier process has left, or else `open` makes.
base::Fd keptOr(const std::string& name, const std::function<base::Fd()>& open) {
  base::Fd socket = base::takeKeptSocket(name);
  if (!socket) {
    socket = open();
    base::keepSocket(name, socket.get());
  }
  return socket;
}

// Throws StreamError if it ends before.
base::Task<> readAll(base::Stream& stream, std::string& into) {
  for (size_t got = 0; got < into.size();) {
    size_t more = co_await stream.read(std::span(into).subspan(got));
    if (more == 0) throw base::StreamError("connection closed");
    got += more;
  }
}

}  // namespace

struct NameServer::Socket : std::enable_shared_from_this<Socket> {
  Socket(base::Loop& loop, base::Fd datagrams, base::Fd connections)
      : udp(std::move(datagrams)),
        tcp(std::move(connections)),
        poll(loop, udp.get()),
        tasks([](std::exception_ptr) {}) {}

  base::Fd udp, tcp;
  bool isAnswered = false;
  base::Poll poll;
  base::Scope tasks;
};

NameServer::NameServer(base::Loop& loop, base::Log& log, uint16_t port, Answer answer)
    : loop_(loop),
      log_(log),
      port_(port),
      answer_(std::move(answer)),
      serving_([](std::exception_ptr) {}) {}

NameServer::~NameServer() = default;

void NameServer::listen(const std::set<overlay::Address>& addresses, bool answers) {
  std::erase_if(sockets_, [&](const auto& each) {
    if (addresses.contains(each.first)) return false;
    for (const char* protocol : {"udp", "tcp"})
      base::keepSocketNoMore(keptName(protocol, each.first.text(), port_));
    return true;
  });
  for (const overlay::Address& each : addresses) {
    if (sockets_.contains(each)) continue;
    try {
      sockets_.emplace(each, open(each.text()));
      refused_.erase(each);
    } catch (const std::exception& failed) {
      if (refused_.insert(each).second)
        log_.error("failed to start the DNS server", {{"reason", failed.what()}});
    }
  }
  for (const auto& [address, socket] : sockets_) {
    if (answers && !std::exchange(socket->isAnswered, true)) answer(*socket);
  }
}

std::shared_ptr<NameServer::Socket> NameServer::open(const std::string& host) {
  base::Fd udp =
      keptOr(keptName("udp", host, port_), [&] { return base::listenUdp(host, port_, true); });
  base::Fd tcp =
      keptOr(keptName("tcp", host, port_), [&] { return base::listenTcp(host, port_, true); });
  ::setsockopt(udp.get(), SOL_SOCKET, SO_RCVBUFFORCE, &roomForWaiting, sizeof roomForWaiting);
  return std::make_shared<Socket>(loop_, std::move(udp), std::move(tcp));
}

void NameServer::answer(Socket& socket) {
  auto accepted = [this](base::Fd fd) { serving_.spawn(serve(std::move(fd))); };
  auto exhausted = [this](const std::string& why) {
    log_.warn("cannot accept DNS connections", {{"reason", why}});
  };
  socket.tasks.spawn(receiveAll(socket));
  socket.tasks.spawn(base::acceptAll(loop_, socket.tcp.get(), accepted, exhausted));
}

base::Task<> NameServer::receiveAll(Socket& socket) {
  auto asked = std::make_unique<Datagrams>();
  std::vector<std::string> answers(asked->headers.size());
  for (;;) {
    co_await socket.poll.readable();
    size_t count = asked->receive(socket.udp.get());
    for (size_t i = 0; i < count; i++) {
      const msghdr& header = asked->headers[i].msg_hdr;
      const sockaddr_storage& from = asked->from[i];
      answers[i].clear();
      if (asked->headers[i].msg_len > maxQuestion) continue;
      Send later = [open = socket.weak_from_this(), from,
                    size = header.msg_namelen](const std::string& answer) {
        std::shared_ptr<Socket> still = open.lock();
        // What cannot be sent now is asked for again.
        if (still && !answer.empty())
          ::sendto(still->udp.get(), answer.data(), answer.size(), MSG_NOSIGNAL,
                   reinterpret_cast<const sockaddr*>(&from), size);
      };
      std::string_view question(asked->bytes[i].data(), asked->headers[i].msg_len);
      answers[i] = answer_(question, addressIn(from), false, std::move(later));
    }
    asked->answer(socket.udp.get(), count, answers);
  }
}

// One question after the other.
base::Task<> NameServer::serve(base::Fd fd) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  if (::getpeername(fd.get(), reinterpret_cast<sockaddr*>(&peer), &size) != 0) co_return;
  base::Tally<overlay::Address>::One own(connections_, addressIn(peer));
  if (connections_.holders() > maxAskers || own.held() > maxConnections) co_return;
  base::Stream stream(loop_, std::move(fd));
  base::Timer idle(loop_);
  auto pending = std::make_shared<Pending>();
  for (;;) {
    idle.start(idleLimit, [&stream, pending] {
      stream.cancel("timed out waiting for a DNS query");
      pending->isLate = true;
      pending->answered.fire();
    });
    std::string head(2, '\0');
    co_await readAll(stream, head);
    std::string message(static_cast<size_t>(uint8_t(head[0]) << 8 | uint8_t(head[1])), '\0');
    if (message.size() > maxQuestion) co_return;
    co_await readAll(stream, message);
    Send later = [pending, number = ++pending->number](std::string answer) {
      if (pending->number != number) return;
      pending->answer = std::move(answer);
      pending->answered.fire();
    };
    pending->answer = answer_(message, addressIn(peer), true, std::move(later));
    while (pending->answer.empty() && !pending->isLate) co_await pending->answered.wait();
    if (pending->isLate) co_return;
    std::string framed{static_cast<char>(pending->answer.size() >> 8),
                       static_cast<char>(pending->answer.size())};
    framed += pending->answer;
    co_await stream.write(framed);
  }
}

}  // namespace dns
