#pragma once

// The routes for browsers: the files of the web UI, and streams over WebSocket.

#include "base/task.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"

namespace proxy {

// GET /drover/ui/{path...}
base::Task<> serveUiFile(const Handlers& handlers, Exchange& exchange, RouteMatch match);

// GET /drover/ws/{path...}
base::Task<> serveWebSocket(const Handlers& handlers, Exchange& exchange, RouteMatch match);

}  // namespace proxy
