#pragma once

// The WebSocket subprotocol drover.v1, which carries the response of a stream or hijack route.
// docs/reference/api.md defines it. Pure: the caller moves the bytes of both sides.

#include <span>
#include <string>
#include <string_view>

#include "base/http.h"
#include "proxy/http/route.h"
#include "proxy/http/web_socket.h"

namespace proxy {

inline constexpr std::string_view streamSubprotocol = "drover.v1";

// Returns the HTTP request that GET /drover/ws/{path...} stands for, or an empty string if there is
// no stream or hijack route at that path.
std::string streamRequest(std::span<const Route> table, const RouteMatch& webSocket);

class StreamProtocol {
 public:
  static constexpr size_t maxMessage = 64 * 1024;
  static constexpr size_t maxUnacknowledged = 1024 * 1024;
  // Input is buffered, because acknowledgements arrive behind it and must not wait for the route.
  static constexpr size_t maxBufferedInput = 4 * 1024 * 1024;

  void fromClient(std::string_view bytes);
  // `bytes` are part of the route's HTTP response, and at most routeWindow() long.
  void fromRoute(std::string_view bytes);
  // The route has closed its connection.
  void routeEnded();
  // The route has failed. The client receives the status unless it already has one.
  void fail(int status, std::string_view message);
  void ping() { socket_.ping(); }

  // How many bytes may be read from the route now.
  size_t routeWindow() const;
  // False while the client sends frames without reading the responses.
  bool acceptsClientBytes() const;
  std::string takeForClient() { return socket_.takeOutput(); }
  std::string takeForRoute();

  // True if the route is no longer needed.
  bool isClosing() const { return socket_.hasSentClose(); }
  // True if the connection can end once the client has the remaining bytes.
  bool isClosed() const { return socket_.isClosed(); }

 private:
  enum class Phase { head, errorBody, body, hijacked };

  void acknowledge(std::string_view json);
  void bufferInput(std::string_view data);
  void readResponse(std::string_view bytes);
  void beginBody();
  void sendStatus(int status, std::string_view message);
  void sendData(std::string_view data);
  void finish();

  WebSocket socket_{maxMessage};
  base::MessageReader response_{base::MessageReader::Kind::response, base::HttpLimits()};
  Phase phase_ = Phase::head;
  std::string body_;  // without framing, and not yet sent
  std::string input_;
  size_t unacknowledged_ = 0;
};

}  // namespace proxy
