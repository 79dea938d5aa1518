#pragma once

// The server's side of a WebSocket (RFC 6455): the handshake, and framing by wslay. Pure.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/http.h"

namespace proxy {

// Returns the 101 response that selects `subprotocol`. Throws base::ApiError (400) if the request
// is not a WebSocket handshake that offers it.
std::string acceptWebSocket(const base::Head& request, std::string_view subprotocol);

class WebSocket {
 public:
  enum class Type { text, binary };
  struct Message {
    Type type;
    std::string data;
  };
  enum class CloseCode : uint16_t {
    normal = 1000,
    policyViolation = 1008,
    tooBig = 1009,
    internalError = 1011,
  };

  // A message of more than `maxMessage` bytes closes the connection.
  explicit WebSocket(size_t maxMessage);
  ~WebSocket();

  // Returns the messages that these bytes complete. Responds to pings, close frames and invalid
  // frames by itself.
  std::vector<Message> receive(std::string_view bytes);

  // These three do nothing after a close frame was sent.
  void send(Type type, std::string_view data);
  void ping();
  void close(CloseCode code);

  // Returns the bytes to send to the client, and forgets them.
  std::string takeOutput();
  size_t outputSize() const;

  bool hasSentClose() const;
  // True if a close frame was sent, and the client's was received or is no longer expected.
  bool isClosed() const;

 private:
  struct Framer;
  std::unique_ptr<Framer> framer_;
};

}  // namespace proxy
