// The subprotocol drover.v1: whatever the client and the route send, nothing follows the close
// frame.
//
// The input is a series of steps. The top bit of a step's first byte selects the route or the
// client, and the other bits count the bytes that it sends. A route that sends none has ended.

#include <string_view>

#include "proxy/http/stream_protocol.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view steps(reinterpret_cast<const char*>(data), size);
  proxy::StreamProtocol protocol;
  while (!steps.empty()) {
    const auto step = static_cast<uint8_t>(steps.front());
    const std::string_view bytes = steps.substr(1, step & 0x7f);
    steps.remove_prefix(1 + bytes.size());
    const bool wasClosing = protocol.isClosing();
    if (step < 0x80) {
      protocol.fromClient(bytes);
    } else if (protocol.routeWindow() > 0 && bytes.empty()) {
      protocol.routeEnded();
      fuzz::require(protocol.isClosing());
    } else if (protocol.routeWindow() > 0) {
      protocol.fromRoute(bytes.substr(0, protocol.routeWindow()));
    }
    fuzz::require(protocol.takeForClient().empty() || !wasClosing);
    fuzz::require(protocol.takeForRoute().size() <= size);
    fuzz::require(protocol.routeWindow() == 0 || !protocol.isClosing());
  }
  return 0;
}
