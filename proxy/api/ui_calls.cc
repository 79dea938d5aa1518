#include "proxy/api/ui_calls.h"

#include "proxy/api/routes.h"
#include "proxy/http/respond.h"
#include "proxy/http/stream_bridge.h"
#include "proxy/http/stream_protocol.h"
#include "proxy/http/ui_files.h"

namespace proxy {
namespace {

// Such a listener authenticates no one, and any web page can make a browser connect to it.
void rejectPlainTcp(const Exchange& exchange) {
  if (exchange.principal.sender == catalog::Sender::client && !exchange.stream->isTls())
    throw base::ApiError(403,
                         "the web UI and its streams are not served on plain-tcp://; run \"docker "
                         "drover ui\" with a unix://, ssh:// or TLS context");
}

}  // namespace

base::Task<> serveUiFile(const Handlers&, Exchange& exchange, RouteMatch match) {
  rejectPlainTcp(exchange);
  const UiResponse response = uiResponse(embeddedUiFiles(), match.object);
  co_await sendAnswer(exchange, 200, response.head, response.body);
}

base::Task<> serveWebSocket(const Handlers&, Exchange& exchange, RouteMatch match) {
  rejectPlainTcp(exchange);
  // A browser would present its client certificate on behalf of any web page.
  if (exchange.request().find("Origin"))
    throw base::ApiError(
        403, "WebSocket requests with an Origin header are not accepted; use \"docker drover ui\"");
  if (!exchange.reader.bodyDone())
    throw base::ApiError(400, "a WebSocket handshake must not have a body");
  const std::string accepted = acceptWebSocket(exchange.request(), streamSubprotocol);
  std::string request = streamRequest(routes(), match);
  exchange.status = 101;
  exchange.keepAlive = false;
  co_await exchange.stream->write(accepted);
  co_await bridgeStream(exchange, std::move(request));
}

}  // namespace proxy
