#include "base/tunnel.h"

#include <optional>

#include "base/transfer.h"

namespace base {
namespace {

// One half of a tunnel that runs beside the other.
class Upward {
 public:
  Upward(Stream& exchange, Stream& upstream) : client_(exchange), upstream_(upstream) {}

  Task<> run(Transfer::Inspect inspect) {
    Transfer transfer(client_, upstream_, std::move(inspect));
    bool clientBroke = false;
    try {
      co_await transfer.untilEnd();
    } catch (const StreamError&) {
      clientBroke = transfer.sourceFailed();
    }
    if (clientBroke || client_.peerGone()) {
      upstream_.cancel("the client disconnected");
    } else {
      // Its input has ended, or the upstream takes no more; the output still matters to it.
      upstream_.shutdownWrite();
      gone_.emplace(
          client_, [] {}, [this] { upstream_.cancel("the client disconnected"); });
    }
  }

 private:
  Stream& client_;
  Stream& upstream_;
  std::optional<Stream::Watch> gone_;
};

}  // namespace

Task<> tunnel(Stream& exchange, Stream& upstream, Transfer::Inspect inspect,
              Transfer::Inspect inspectResponse) {
  Upward upward(exchange, upstream);
  Scope beside([](std::exception_ptr) {});
  beside.spawn(upward.run(std::move(inspect)));

  Transfer transfer(upstream, exchange, std::move(inspectResponse));
  co_await transfer.untilEnd();
  exchange.shutdownWrite();
  // The upstream has said all; it may still listen.
  if (beside.empty() || upstream.peerGone()) co_return;
  Stream::Watch gone(
      upstream, [] {}, [&beside] { beside.taskEnded().fire(); });
  co_await beside.taskEnded().wait();
}

}  // namespace base
