// The subprotocol drover.v1, from the handshake to the close frame.

#include "proxy/api/routes.h"
#include "proxy/http/stream_protocol.h"

#include <criterion/criterion.h>

#include <string>
#include <vector>

using proxy::StreamProtocol;

namespace {

using Frames = std::vector<std::string>;

constexpr std::string_view chunkedOk = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
constexpr std::string_view upgradedToTcp =
    "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n";
constexpr const char* statusOk = R"(text {"Status":200,"Message":"","Unreachable":[]})";

// `first` is the byte with the FIN bit and the opcode. The mask is zero.
std::string clientFrame(unsigned char first, std::string_view data) {
  std::string frame(1, static_cast<char>(first));
  const int lengthBytes = data.size() < 126 ? 0 : data.size() < 65536 ? 2 : 8;
  frame += static_cast<char>(0x80 | (lengthBytes == 0   ? data.size()
                                     : lengthBytes == 2 ? 126
                                                        : 127));
  for (int i = lengthBytes - 1; i >= 0; i--) frame += static_cast<char>(data.size() >> (8 * i));
  return frame.append(4, '\0').append(data);
}

// Describes the pending output, whose frames must be shorter than 126 bytes.
Frames sentFrames(StreamProtocol& protocol) {
  Frames frames;
  const std::string bytes = protocol.takeForClient();
  for (size_t at = 0; at < bytes.size(); at += 2 + bytes[at + 1]) {
    const std::string data = bytes.substr(at + 2, bytes[at + 1]);
    const int opcode = bytes[at] & 0xf;
    if (opcode == 8) {
      frames.push_back("close " + std::to_string(data[0] * 256 + (data[1] & 0xff)));
    } else {
      frames.push_back((opcode == 1 ? "text " : opcode == 2 ? "data " : "control ") + data);
    }
  }
  return frames;
}

std::string handshakeWith(const std::string& headers) {
  base::MessageReader reader(base::MessageReader::Kind::request, {});
  reader.feedHead("GET / HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\n" + headers + "\r\n");
  return proxy::acceptWebSocket(reader.head(), proxy::streamSubprotocol);
}

std::string requestBehind(const std::string& path) {
  const std::string target = "/drover/ws" + path;
  return proxy::streamRequest(proxy::routes(), proxy::match(proxy::routes(), "GET", target));
}

}  // namespace

Test(stream_protocol, the_handshake_needs_each_header) {
  const std::vector<std::string> headers = {"Upgrade: websocket\r\n",
                                            "Sec-WebSocket-Version: 13\r\n",
                                            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n",
                                            "Sec-WebSocket-Protocol: a, drover.v1\r\n"};
  const std::string accepted = handshakeWith(headers[0] + headers[1] + headers[2] + headers[3]);
  cr_expect(accepted.ends_with(
      "Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\nSec-WebSocket-Protocol: drover.v1\r\n\r\n"));
  for (const std::string& missing : headers) {
    std::string others;
    for (const std::string& each : headers) others += each == missing ? "" : each;
    cr_expect_throw(handshakeWith(others), base::ApiError, "%s", missing.c_str());
  }
}

Test(stream_protocol, only_stream_and_hijack_routes_are_run) {
  cr_expect_eq(requestBehind("/v1.41/events?since=1"),
               "GET /v1.41/events?since=1 HTTP/1.1\r\nHost: docker\r\n\r\n");
  cr_expect(requestBehind("/exec/e/start?tty=1").starts_with("POST /exec/e/start?tty=1 "));
  cr_expect(requestBehind("/exec/e/start?tty=1").ends_with("\r\n\r\n{\"Tty\":true}"));
  cr_expect(requestBehind("/exec/e/start").ends_with("\r\n\r\n{}"));
  for (const char* path : {"/info", "/containers/c/kill", "/unheard-of", "/drover/ws/events"})
    cr_expect(requestBehind(path).empty(), "%s", path);
}

Test(stream_protocol, a_body_loses_its_framing_and_ends_normally) {
  StreamProtocol protocol;
  protocol.fromRoute("HTTP/1.1 200 OK\r\nDrover-Unreachable: a\r\nDrover-Unre");
  protocol.fromRoute("achable: b\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n");
  const Frames expected = {R"(text {"Status":200,"Message":"","Unreachable":["a","b"]})", "data hi",
                           "close 1000"};
  cr_expect(sentFrames(protocol) == expected);
  cr_expect(protocol.isClosing() && !protocol.isClosed());
  protocol.fromClient(clientFrame(0x88, ""));
  cr_expect(protocol.isClosed());
}

Test(stream_protocol, a_broken_body_does_not_look_complete) {
  for (const std::string_view rest : {"2\r\nhi\r\n", "not a chunk\r\n"}) {
    StreamProtocol protocol;
    protocol.fromRoute(chunkedOk);
    protocol.fromRoute(rest);
    protocol.routeEnded();
    cr_expect_eq(sentFrames(protocol).back(), "close 1011");
  }
}

Test(stream_protocol, an_error_is_the_first_message_in_valid_utf8) {
  StreamProtocol protocol;
  protocol.fromRoute("HTTP/1.1 404 No\r\nContent-Length: 18\r\n\r\n{\"message\":\"é\xff\xe2\"}");
  const Frames expected = {R"(text {"Status":404,"Message":"é��","Unreachable":[]})", "close 1000"};
  cr_expect(sentFrames(protocol) == expected);
}

Test(stream_protocol, early_input_waits_for_the_hijack) {
  StreamProtocol protocol;
  protocol.fromClient(clientFrame(0x02, "l") + clientFrame(0x89, "p") + clientFrame(0x80, "s"));
  cr_expect(protocol.takeForRoute().empty());
  protocol.fromRoute(std::string(upgradedToTcp) + "# ");
  cr_expect_eq(protocol.takeForRoute(), "ls");
  protocol.routeEnded();
  const Frames expected = {"control p", statusOk, "data # ", "close 1000"};
  cr_expect(sentFrames(protocol) == expected);
}

Test(stream_protocol, reading_stops_until_the_client_acknowledges) {
  StreamProtocol protocol;
  protocol.fromRoute(upgradedToTcp);
  size_t sent = 0;
  while (const size_t window = protocol.routeWindow()) {
    protocol.fromRoute(std::string(window, 'x'));
    protocol.takeForClient();
    sent += window;
  }
  cr_expect_eq(sent, StreamProtocol::maxUnacknowledged);
  protocol.fromClient(clientFrame(0x81, R"({"Ack":7})"));
  cr_expect_eq(protocol.routeWindow(), 7);
}

Test(stream_protocol, a_client_that_does_not_read_is_not_read) {
  StreamProtocol protocol;
  const std::string ping = clientFrame(0x89, std::string(125, 'p'));
  for (int i = 0; i < 20'000; i++) protocol.fromClient(ping);
  cr_expect(!protocol.acceptsClientBytes() && protocol.routeWindow() == 0);
  protocol.takeForClient();
  cr_expect(protocol.acceptsClientBytes() && protocol.routeWindow() > 0);
}

Test(stream_protocol, bad_input_closes_the_connection) {
  const std::string largest = clientFrame(0x82, std::string(StreamProtocol::maxMessage, 'x'));
  std::string flood;
  while (flood.size() < StreamProtocol::maxBufferedInput + largest.size()) flood += largest;
  const struct {
    std::string_view response;
    std::string input;
    const char* close;
  } cases[] = {
      {chunkedOk, clientFrame(0x81, R"({"Ack":1})"), "close 1008"},
      {chunkedOk, clientFrame(0x81, R"({"Ack":-1})"), "close 1008"},
      {chunkedOk, clientFrame(0x81, R"({"Ack":"0"})"), "close 1008"},
      {chunkedOk, clientFrame(0x81, std::string(60'000, '[')), "close 1008"},
      {chunkedOk, clientFrame(0x81, "\xff"), "close 1007"},
      {chunkedOk, clientFrame(0x82, "input"), "close 1008"},
      {chunkedOk, clientFrame(0x83, ""), "close 1002"},
      {chunkedOk, "\x82\x01x", "close 1002"},
      {upgradedToTcp, clientFrame(0x82, std::string(StreamProtocol::maxMessage + 1, 'x')),
       "close 1009"},
      {upgradedToTcp, flood, "close 1009"},
  };
  for (const auto& each : cases) {
    StreamProtocol protocol;
    protocol.fromRoute(each.response);
    protocol.fromClient(each.input);
    const Frames frames = sentFrames(protocol);
    cr_expect_eq(frames.back(), each.close, "case %td: %s", &each - cases, frames.back().c_str());
    cr_expect_eq(protocol.routeWindow(), 0);
  }
}
