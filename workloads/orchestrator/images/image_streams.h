#pragma once

// The two ends of an image's way between engines: `docker save` and `docker load`. Functions throw
// base::StreamError with the engine's message.

#include <memory>
#include <string>

#include "base/http_client.h"
#include "base/task.h"

namespace orchestrator {

using HttpConnectionPtr = std::unique_ptr<base::HttpConnection>;

// Returns the connection when the response's head has arrived. `engine` must outlive the task.
base::Task<HttpConnectionPtr> beginImageSave(base::HttpClient& engine, std::string image);
// Returns the next bytes of a response's body, or an empty string at its end.
base::Task<std::string> nextBodyBytes(base::HttpConnection& connection);

// The caller writes the archive in chunks, including the last, empty one.
base::Task<HttpConnectionPtr> beginImageLoad(base::HttpClient& engine);
base::Task<> finishImageLoad(base::HttpConnection& connection);
// Returns whether the engine has begun its response, as it does when it rejects an archive early.
bool hasLoadEnded(base::HttpConnection& connection);

}  // namespace orchestrator
