#include "proxy/http/stream_protocol.h"

#include <algorithm>
#include <utility>

#include "base/json.h"
#include "base/utf8.h"
#include "docker/heads.h"
#include "docker/query.h"

namespace proxy {
namespace {

constexpr size_t maxAckBytes = 64;

}  // namespace

std::string streamRequest(std::span<const Route> table, const RouteMatch& webSocket) {
  std::string target = "/" + std::string(webSocket.object);
  if (!webSocket.query.empty()) target.append("?").append(webSocket.query);
  for (const std::string_view method : {"GET", "POST"}) {
    const Route& route = *match(table, method, target).row;
    if (route.flow == Flow::exchange || route.pattern == webSocket.route().pattern) continue;
    std::string request = std::string(method) + " " + target + " HTTP/1.1\r\nHost: docker\r\n";
    if (route.flow == Flow::hijack) request += "Connection: Upgrade\r\nUpgrade: tcp\r\n";
    std::string_view body;
    if (route.pattern == "/exec/{id}/start") {
      body = docker::parseQuery(webSocket.query).flag("tty") ? R"({"Tty":true})" : "{}";
      request += "Content-Type: application/json\r\n";
    }
    if (method == "POST") request += "Content-Length: " + std::to_string(body.size()) + "\r\n";
    return request.append("\r\n").append(body);
  }
  return {};
}

void StreamProtocol::fromClient(std::string_view bytes) {
  for (const WebSocket::Message& message : socket_.receive(bytes)) {
    if (message.type == WebSocket::Type::text) {
      acknowledge(message.data);
    } else {
      bufferInput(message.data);
    }
  }
}

void StreamProtocol::acknowledge(std::string_view json) {
  const rapidjson::Document message = base::parseJson(json.size() <= maxAckBytes ? json : "");
  const rapidjson::Value& count = base::child(message, "Ack");
  if (count.IsUint64() && count.GetUint64() <= unacknowledged_) {
    unacknowledged_ -= count.GetUint64();
  } else {
    socket_.close(WebSocket::CloseCode::policyViolation);
  }
}

// Input that arrives before the response is held until the route turns out to be hijacked.
void StreamProtocol::bufferInput(std::string_view data) {
  if (phase_ == Phase::body) {
    socket_.close(WebSocket::CloseCode::policyViolation);
  } else if (input_.size() + data.size() > maxBufferedInput) {
    socket_.close(WebSocket::CloseCode::tooBig);
  } else {
    input_.append(data);
  }
}

std::string StreamProtocol::takeForRoute() {
  return phase_ == Phase::hijacked ? std::exchange(input_, {}) : std::string();
}

size_t StreamProtocol::routeWindow() const {
  // A client can acknowledge bytes that it has not read, so unsent output counts too.
  const size_t used = std::max(unacknowledged_, socket_.outputSize());
  if (isClosing() || used >= maxUnacknowledged) return 0;
  return std::min(maxUnacknowledged - used, maxMessage);
}

bool StreamProtocol::acceptsClientBytes() const {
  return socket_.outputSize() < 2 * maxUnacknowledged;
}

void StreamProtocol::fromRoute(std::string_view bytes) {
  try {
    readResponse(bytes);
  } catch (const base::HttpError& malformed) {
    fail(502, std::string("invalid HTTP response: ") + malformed.what());
  }
}

void StreamProtocol::readResponse(std::string_view bytes) {
  if (phase_ == Phase::head) {
    bytes.remove_prefix(response_.feedHead(bytes));
    if (!response_.headDone()) return;
    beginBody();
  }
  if (phase_ == Phase::hijacked) return sendData(bytes);
  response_.feedBody(bytes);
  if (phase_ == Phase::body) sendData(std::exchange(body_, {}));
  if (response_.bodyDone() || body_.size() > maxMessage) finish();
}

void StreamProtocol::beginBody() {
  const int status = response_.head().status();
  response_.collectInto(&body_);
  if (status != 101 && status / 100 != 2) {
    phase_ = Phase::errorBody;
    return;
  }
  phase_ = status == 101 ? Phase::hijacked : Phase::body;
  sendStatus(200, "");
}

void StreamProtocol::routeEnded() {
  if (phase_ == Phase::hijacked || (phase_ != Phase::head && response_.endOfStream())) {
    finish();
  } else {
    fail(502, "the connection ended before the response was complete");
  }
}

void StreamProtocol::finish() {
  if (phase_ == Phase::errorBody)
    sendStatus(response_.head().status(), docker::errorMessage(body_));
  socket_.close(WebSocket::CloseCode::normal);
}

void StreamProtocol::fail(int status, std::string_view message) {
  if (phase_ == Phase::head || phase_ == Phase::errorBody) sendStatus(status, message);
  socket_.close(status < 500 ? WebSocket::CloseCode::normal : WebSocket::CloseCode::internalError);
}

void StreamProtocol::sendStatus(int status, std::string_view message) {
  base::JsonWriter json;
  json.object().member("Status", status).member("Message", message).list("Unreachable");
  const base::Head& head = response_.head();
  for (size_t i = 0; response_.headDone() && i < head.size(); i++) {
    if (base::equalsIgnoreCase(head[i].name, "Drover-Unreachable")) json.value(head[i].value);
  }
  // A browser drops the connection at a text message that is not UTF-8, and an error message can
  // quote any bytes of the request.
  socket_.send(WebSocket::Type::text, base::repairedUtf8(json.endList().endObject().text()));
}

void StreamProtocol::sendData(std::string_view data) {
  if (data.empty()) return;
  unacknowledged_ += data.size();
  socket_.send(WebSocket::Type::binary, data);
}

}  // namespace proxy
