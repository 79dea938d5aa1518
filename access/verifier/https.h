#pragma once

// Requests to a provider, by libcurl: only over HTTPS with a verified certificate, and without
// following redirects. Connections are reused.

#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"

namespace verifier {

class Https {
 public:
  struct Response {
    long status = 0;
    rapidjson::Document json;
  };

  // `settings` are the provider's.
  explicit Https(const rapidjson::Value& settings);

  // Sends a GET if `form` is empty, and otherwise a POST. Throws if there is no response.
  Response send(const std::string& url, const std::vector<std::string>& headers,
                const std::string& form);
  // Also throws unless the response has the status 200 and is JSON.
  rapidjson::Document get(const std::string& url, const std::vector<std::string>& headers);

 private:
  std::unique_ptr<void, void (*)(void*)> curl_;
};

std::string formOf(std::initializer_list<std::pair<std::string_view, std::string_view>> fields);

// Returns the Authorization header for the access token in a response of a token endpoint.
std::string bearerHeader(const rapidjson::Value& tokens);

}  // namespace verifier
