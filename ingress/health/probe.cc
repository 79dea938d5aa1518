#include "ingress/health/probe.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "base/http.h"
#include "base/poll.h"
#include "base/stream_error.h"
#include "base/tcp.h"

namespace health {
namespace {

std::string late(const labels::HealthCheck& check) {
  return "no response within " + std::to_string(check.timeout.count()) + " ms";
}

bool isExpected(uint64_t status, const labels::HealthCheck& check) {
  if (check.expected.empty()) return status >= 200 && status <= 399;
  return std::any_of(check.expected.begin(), check.expected.end(), [&](const auto& range) {
    return range.first <= status && status <= range.second;
  });
}

// A connection for one question. Servers nearby answer before anybody waits for them, so it is
// given to the loop only when it has to be: a base::Stream takes four times the system calls.
class Connection {
 public:
  Connection(base::Loop& loop, const labels::HealthCheck& check, const base::SocketAddress& to)
      : loop_(loop),
        check_(check),
        fd_(::socket(to.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)),
        deadline_(loop) {
    if (!fd_) fail();
    // The last packet of the handshake goes with the request (tcp(7)).
    const int off = 0;
    if (check.kind == labels::HealthCheck::Kind::http)
      ::setsockopt(fd_.get(), IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off);
    if (::connect(fd_.get(), to.generic(), to.size) != 0 && errno != EINPROGRESS) fail();
    deadline_.start(check.timeout, [this] {
      isLate_ = true;
      ::shutdown(fd_.get(), SHUT_RDWR);  // wakes who waits
    });
  }

  // Waits for the connection, even if there is nothing to send.
  base::Task<> send(std::string_view bytes) {
    for (;;) {
      ssize_t sent = ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno != EAGAIN) fail();
      if (sent == std::ssize(bytes)) co_return;
      if (sent > 0) bytes.remove_prefix(sent);
      co_await poll().writable();
    }
  }

  base::Task<> readHead(base::MessageReader& reader) {
    co_await loop_.nextTurn();
    for (;;) {
      std::span<char> buffer = loop_.scratch();
      ssize_t got = ::recv(fd_.get(), buffer.data(), buffer.size(), 0);
      if (got < 0 && errno != EAGAIN) fail();
      if (got == 0) fail("connection closed without a response");
      if (got > 0) reader.feedHead(std::string_view(buffer.data(), got));
      if (reader.headDone()) co_return;
      co_await poll().readable();
    }
  }

 private:
  base::Poll& poll() { return poll_ ? *poll_ : poll_.emplace(loop_, fd_.get()); }

  [[noreturn]] void fail(const char* why = std::strerror(errno)) const {
    throw base::StreamError(isLate_ ? late(check_) : why);
  }

  base::Loop& loop_;
  const labels::HealthCheck& check_;
  base::Fd fd_;
  std::optional<base::Poll> poll_;
  base::Timer deadline_;
  bool isLate_ = false;
};

}  // namespace

std::string requestOf(const labels::HealthCheck& check, const std::string& address, uint16_t port) {
  std::string host = address.find(':') == address.npos ? address : "[" + address + "]";
  if (port != 80) host += ":" + std::to_string(port);
  if (!check.host.empty()) host = check.host;
  return check.method + " " + check.path + " HTTP/1.1\r\nHost: " + host +
         "\r\nUser-Agent: drover\r\nAccept: */*\r\nConnection: close\r\n" + check.headers + "\r\n";
}

base::Task<Probed> probe(base::Loop& loop, labels::HealthCheck check, std::string address,
                         uint16_t port) {
  Probed probed;
  try {
    const bool isHttp = check.kind != labels::HealthCheck::Kind::tcp;
    const std::string request = isHttp ? requestOf(check, address, port) : "";
    std::vector<base::SocketAddress> found =
        co_await base::resolve(loop, std::move(address), port, check.timeout);
    Connection connection(loop, check, found.front());
    co_await connection.send(request);
    if (!isHttp) co_return Probed{true, "connected"};
    base::MessageReader reader(base::MessageReader::Kind::response, base::HttpLimits());
    co_await connection.readHead(reader);
    auto status = static_cast<uint64_t>(reader.head().status());
    probed = {isExpected(status, check),
              std::to_string(status) + " " + std::string(reader.head().reason())};
  } catch (const std::exception& failed) {
    probed = {false, failed.what()};
  }
  co_return probed;
}

}  // namespace health
