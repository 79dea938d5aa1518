#include "cluster/agent/join_callback.h"

#include <sys/socket.h>

#include <array>

#include "base/acceptor.h"
#include "base/api_error.h"
#include "base/stream.h"

namespace cluster {
namespace {

// For two lost SYN segments, and less than the joiner waits.
constexpr base::milliseconds callbackTimeout(4'000);

base::Task<std::string> readId(base::Loop& loop, Endpoint address) {
  const std::unique_ptr<base::Stream> stream =
      co_await base::Stream::connectTcp(loop, address.host(), address.port, callbackTimeout);
  base::Timer deadline(loop);
  deadline.start(callbackTimeout, [&stream] { stream->cancel("another host has that address"); });
  std::array<char, NodeId::length> id{};
  const size_t size = co_await stream->read(id);
  co_return std::string(id.data(), size);
}

}  // namespace

base::Task<> answerJoinCallbacks(base::Loop& loop, int listener, NodeId self) {
  auto answer = [self](base::Fd connection) {
    ::send(connection.get(), self.text().data(), NodeId::length, MSG_NOSIGNAL);
  };
  return base::acceptAll(loop, listener, std::move(answer), [](const std::string&) {});
}

base::Task<> callJoinerBack(base::Loop& loop, Member joiner, std::string name) {
  const Endpoint address{joiner.gossip.ip, joiner.apiPort};
  std::string why = "another host has that address";
  try {
    const std::string id = co_await readId(loop, address);
    if (id == joiner.id.text()) co_return;
  } catch (const base::StreamError& error) {
    why = error.what();
  }
  throw base::ApiError(
      400, "node " + name + " cannot connect to this host at " + address.text() + ": " + why +
               "; allow TCP port " + std::to_string(address.port) +
               " in this host's firewall, or pass --advertise-addr with an address that the other "
               "nodes can reach, such as that of a VPN");
}

}  // namespace cluster
