#include "proxy/http/web_socket.h"

#include <openssl/sha.h>
#include <wslay/wslay.h>

#include <new>
#include <utility>

#include "base/base64.h"

namespace proxy {
namespace {

constexpr size_t webSocketKeyBytes = 16;

// RFC 6455, section 4.2.2.
std::string acceptValueOf(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::string digest(SHA_DIGEST_LENGTH, '\0');
  ::SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return base::toBase64(digest);
}

}  // namespace

std::string acceptWebSocket(const base::Head& request, std::string_view subprotocol) {
  const std::string_view key = request.find("Sec-WebSocket-Key").value_or("");
  if (!base::equalsIgnoreCase(request.upgrade(), "websocket") ||
      request.find("Sec-WebSocket-Version").value_or("") != "13" ||
      base::fromBase64(key).value_or("").size() != webSocketKeyBytes)
    throw base::ApiError(400, "this endpoint requires a WebSocket handshake of version 13");
  if (!base::hasToken(request.find("Sec-WebSocket-Protocol").value_or(""), subprotocol))
    throw base::ApiError(
        400, "the WebSocket handshake must offer the subprotocol " + std::string(subprotocol));
  return "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
         "Sec-WebSocket-Accept: " +
         acceptValueOf(key) + "\r\nSec-WebSocket-Protocol: " + std::string(subprotocol) +
         "\r\n\r\n";
}

// wslay reads and writes through callbacks, which here use memory. Sending therefore never blocks.
struct WebSocket::Framer {
  static ssize_t onRead(wslay_event_context_ptr context, uint8_t* into, size_t size, int,
                        void* self) {
    std::string_view& unread = static_cast<Framer*>(self)->unread;
    if (unread.empty()) {
      wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
      return -1;
    }
    const size_t copied = unread.copy(reinterpret_cast<char*>(into), size);
    unread.remove_prefix(copied);
    return static_cast<ssize_t>(copied);
  }

  static ssize_t onWrite(wslay_event_context_ptr, const uint8_t* data, size_t size, int,
                         void* self) {
    static_cast<Framer*>(self)->output.append(reinterpret_cast<const char*>(data), size);
    return static_cast<ssize_t>(size);
  }

  static void onMessage(wslay_event_context_ptr, const wslay_event_on_msg_recv_arg* message,
                        void* self) {
    if (wslay_is_ctrl_frame(message->opcode)) return;
    static_cast<Framer*>(self)->messages.push_back(
        {message->opcode == WSLAY_TEXT_FRAME ? Type::text : Type::binary,
         std::string(message->msg, message->msg + message->msg_length)});
  }

  void send(uint8_t opcode, std::string_view data) const {
    const wslay_event_msg message{opcode, reinterpret_cast<const uint8_t*>(data.data()),
                                  data.size()};
    if (wslay_event_queue_msg(context, &message) == 0) wslay_event_send(context);
  }

  wslay_event_context_ptr context = nullptr;
  std::string_view unread;
  std::vector<Message> messages;
  std::string output;
};

WebSocket::WebSocket(size_t maxMessage) : framer_(std::make_unique<Framer>()) {
  wslay_event_callbacks callbacks{};
  callbacks.recv_callback = Framer::onRead;
  callbacks.send_callback = Framer::onWrite;
  callbacks.on_msg_recv_callback = Framer::onMessage;
  if (wslay_event_context_server_init(&framer_->context, &callbacks, framer_.get()) != 0)
    throw std::bad_alloc();
  wslay_event_config_set_max_recv_msg_length(framer_->context, maxMessage);
}

WebSocket::~WebSocket() {
  wslay_event_context_free(framer_->context);
}

std::vector<WebSocket::Message> WebSocket::receive(std::string_view bytes) {
  framer_->unread = bytes;
  while (!framer_->unread.empty() && wslay_event_want_read(framer_->context)) {
    if (wslay_event_recv(framer_->context) != 0) {
      wslay_event_shutdown_read(framer_->context);
      close(CloseCode::internalError);
    }
  }
  framer_->unread = {};
  wslay_event_send(framer_->context);
  return std::exchange(framer_->messages, {});
}

void WebSocket::send(Type type, std::string_view data) {
  framer_->send(type == Type::text ? WSLAY_TEXT_FRAME : WSLAY_BINARY_FRAME, data);
}

void WebSocket::ping() {
  framer_->send(WSLAY_PING, "");
}

void WebSocket::close(CloseCode code) {
  if (wslay_event_queue_close(framer_->context, static_cast<uint16_t>(code), nullptr, 0) == 0)
    wslay_event_send(framer_->context);
}

std::string WebSocket::takeOutput() {
  return std::exchange(framer_->output, {});
}

size_t WebSocket::outputSize() const {
  return framer_->output.size();
}

bool WebSocket::hasSentClose() const {
  return wslay_event_get_close_sent(framer_->context) != 0;
}

bool WebSocket::isClosed() const {
  return hasSentClose() && !wslay_event_want_read(framer_->context);
}

}  // namespace proxy
