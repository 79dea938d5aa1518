#pragma once

// Runs the subprotocol drover.v1 on sockets. The route is served by a nested connection on a socket
// pair, so its request passes the gate and is logged and measured like any other.

#include <string>

#include "base/task.h"
#include "proxy/http/exchange.h"

namespace proxy {

// Sends `request` to a nested connection, and relays the response to the client, whose WebSocket
// handshake is complete. An empty request is reported as 404. Returns when the WebSocket has ended.
base::Task<> bridgeStream(Exchange& exchange, std::string request);

}  // namespace proxy
