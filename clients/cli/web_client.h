#pragma once

// HTTPS requests to web_listen, which need no Docker context. Each has a connection of its own, and
// nothing is sent on it before the server is verified.

#include <functional>
#include <string>

#include "base/json.h"
#include "clients/cli/login_link.h"

namespace cli {

class WebClient {
 public:
  // Gets the server's certificates as PEM, and throws if it does not trust them.
  using Verify = std::function<void(const std::string& chain)>;
  WebClient(ServerAddress server, Verify verify)
      : server_(std::move(server)), verify_(std::move(verify)) {}

  // Both throw ApiError for an error status, and std::runtime_error if there is no response.
  rapidjson::Document get(const std::string& path) const { return call("GET", path, ""); }
  rapidjson::Document post(const std::string& path, const std::string& body) const {
    return call("POST", path, body);
  }

 private:
  rapidjson::Document call(const std::string& method, const std::string& path,
                           const std::string& body) const;

  ServerAddress server_;
  Verify verify_;
};

// Returns the server's certificates as PEM, without verifying them and without sending a request.
std::string fetchCertificates(const ServerAddress& server);

}  // namespace cli
