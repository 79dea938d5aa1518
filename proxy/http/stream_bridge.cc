#include "proxy/http/stream_bridge.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "proxy/http/stream_protocol.h"

namespace proxy {
namespace {

constexpr base::milliseconds pingInterval(20'000);
// For the client to read the remaining messages and to respond to the close frame.
constexpr base::milliseconds closeHandshakeTimeout(30'000);
// For the route to notice that its client is gone, before it is cancelled.
constexpr base::milliseconds routeEndTimeout(5'000);

// Each direction of each socket has a task, and all of them wait for changes of the protocol.
class StreamBridge {
 public:
  explicit StreamBridge(Exchange& exchange)
      : exchange_(exchange),
        client_(*exchange.stream),
        timer_(client_.loop()),
        nested_([this](std::exception_ptr fault) { fault_ = std::move(fault); }),
        transfers_([this](const std::exception_ptr&) { abandon(); }) {}

  base::Task<> run(std::string request) {
    openRoute(std::move(request));
    pingLater();
    protocol_.fromClient(std::exchange(exchange_.rest, {}));
    notify();
    transfers_.spawn(readClient());
    try {
      co_await writeClient();
    } catch (const base::StreamError&) {
      // The client is gone, which is one of the ordinary ends of a stream.
    }
    // The task that resumed this one may still be on the stack, and must not be destroyed there.
    co_await client_.loop().nextTurn();
    transfers_.cancelAll();
    route_.reset();
    client_.shutdownWrite();
    timer_.start(routeEndTimeout, [this] { nested_.taskEnded().fire(); });
    if (!nested_.empty()) co_await nested_.taskEnded().wait();
    if (fault_) std::rethrow_exception(fault_);
  }

 private:
  void openRoute(std::string request) {
    if (request.empty()) return protocol_.fail(404, "there is no stream at this path");
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
      return protocol_.fail(503, std::string("cannot create a socket: ") + std::strerror(errno));
    base::Fd ours(ends[0]), theirs(ends[1]);
    route_ = std::make_unique<base::Stream>(client_.loop(), std::move(ours));
    nested_.spawn(
        exchange_.serveNested(std::make_unique<base::Stream>(client_.loop(), std::move(theirs))));
    transfers_.spawn(writeRoute(std::move(request)));
    transfers_.spawn(readRoute());
  }

  void pingLater() {
    timer_.start(pingInterval, [this] {
      pingLater();
      protocol_.ping();
      notify();
    });
  }

  void notify() {
    if (protocol_.isClosing() && !std::exchange(isClosing_, true)) {
      if (route_) route_->cancel("the WebSocket is closing");
      timer_.start(closeHandshakeTimeout, [this] { abandon(); });
    }
    changed_.fire();
  }

  void abandon() {
    client_.cancel("the client disconnected");
    changed_.fire();
  }

  base::Task<> readClient() {
    while (!protocol_.isClosed()) {
      while (!protocol_.acceptsClientBytes()) co_await changed_.wait();
      co_await client_.readable();
      const std::span<char> buffer = client_.loop().scratch();
      const std::optional<size_t> got = client_.tryRead(buffer);
      if (!got) continue;
      if (*got == 0) throw base::StreamError("the client disconnected");
      protocol_.fromClient({buffer.data(), *got});
      notify();
    }
  }

  base::Task<> writeClient() {
    for (;;) {
      client_.checkCancelled();
      const std::string bytes = protocol_.takeForClient();
      if (!bytes.empty()) {
        notify();
        co_await client_.write(bytes);
      } else if (protocol_.isClosed()) {
        co_return;
      } else {
        co_await changed_.wait();
      }
    }
  }

  base::Task<> readRoute() {
    while (!protocol_.isClosing()) {
      if (protocol_.routeWindow() == 0) {
        co_await changed_.wait();
        continue;
      }
      co_await route_->readable();
      readRouteOnce();
      notify();
    }
  }

  void readRouteOnce() {
    const std::span<char> buffer = client_.loop().scratch().first(protocol_.routeWindow());
    if (buffer.empty()) return;
    try {
      const std::optional<size_t> got = route_->tryRead(buffer);
      if (!got) return;
      if (*got == 0) return protocol_.routeEnded();
      protocol_.fromRoute({buffer.data(), *got});
    } catch (const base::StreamError& broken) {
      protocol_.fail(502, broken.what());
    }
  }

  base::Task<> writeRoute(std::string bytes) {
    try {
      for (;; bytes = protocol_.takeForRoute()) {
        if (bytes.empty()) {
          co_await changed_.wait();
        } else {
          co_await route_->write(bytes);
        }
      }
    } catch (const base::StreamError&) {
      // The route takes no more input. Its output decides how the stream ends.
    }
  }

  Exchange& exchange_;
  base::Stream& client_;
  std::unique_ptr<base::Stream> route_;
  StreamProtocol protocol_;
  base::Event changed_;
  base::Timer timer_;  // for the next ping, and then for the timeouts of closing
  bool isClosing_ = false;
  std::exception_ptr fault_;  // of the nested connection
  base::Scope nested_;
  base::Scope transfers_;
};

}  // namespace

base::Task<> bridgeStream(Exchange& exchange, std::string request) {
  StreamBridge bridge(exchange);
  co_await bridge.run(std::move(request));
}

}  // namespace proxy
