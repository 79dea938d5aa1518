#pragma once

// One connection of a browser to `docker drover ui`. It blocks, and runs on a thread of its own.

#include "clients/cli/connection.h"
#include "clients/cli/ui_access.h"

namespace cli {

// Responds to the browser's requests, or relays them to the endpoint, until either side closes.
void relayBrowser(Connection& browser, const Endpoint& endpoint, UiAccess& access);

// Returns a response with Docker's error body, after which the connection is closed.
std::string closingErrorResponse(int status, std::string_view message);

}  // namespace cli
