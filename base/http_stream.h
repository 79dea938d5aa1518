#pragma once

// A request whose response is read piece by piece, on a connection of its own.

#include <functional>
#include <string>

#include "base/http_client.h"

namespace base {

// Passes the body to `take` if the status is 200, and returns the status. `take` gets an empty
// piece first. `request` has the head and any body. Throws if the connection fails, or if the body
// ends early.
using TakePiece = std::function<Task<>(std::string piece)>;
Task<int> streamResponse(HttpClient& server, std::string request, TakePiece take);

}  // namespace base
