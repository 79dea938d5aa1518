#pragma once

// Requests to droverd over one connection, which is opened on first use and then reused.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"
#include "clients/cli/connection.h"
#include "clients/cli/reply.h"

namespace cli {

struct Request {
  std::string method;
  std::string target;
  std::string body = {};
  bool liftsProtection = false;  // see docker/protection.h
};

struct Response {
  base::Head head;
  std::string body;
};

class Client {
 public:
  explicit Client(Endpoint endpoint) : endpoint_(std::move(endpoint)) {}
  const Endpoint& endpoint() const { return endpoint_; }
  // Returns a client with the same endpoint and headers, for another thread.
  Client another() const {
    Client other(endpoint_);
    other.headerLines_ = headerLines_;
    return other;
  }
  // Adds a header to all further requests, or replaces it. Throws if it is not a valid header.
  void setHeader(const std::string& name, const std::string& value);

  // Returns the response, whatever its status. The body of a successful one goes to `sink`
  // instead, if that is set. Throws std::runtime_error if there is no response.
  using Sink = std::function<void(const base::Head& head, std::string_view data)>;
  Response send(const Request& request, const Sink& sink = {});
  // The same, but throws ApiError for an error status.
  Response call(const Request& request, const Sink& sink = {});

  rapidjson::Document get(std::string target);
  rapidjson::Document post(std::string target, std::string body = {});
  // For drover's own routes.
  template <class T>
  Reply<T> call(const Request& request) {
    return Reply<T>(base::parseJson(call(request).body));
  }
  template <class T>
  Reply<T> get(std::string target) {
    return Reply<T>(get(std::move(target)));
  }
  template <class T>
  Reply<T> post(std::string target, std::string body = {}) {
    return Reply<T>(post(std::move(target), std::move(body)));
  }

  // The next request opens a new connection, as it must after a restart of droverd.
  void disconnect() { connection_.reset(); }

 private:
  std::string whyNoSuchRoute();

  Endpoint endpoint_;
  std::map<std::string, std::string> headerLines_;  // by name in lower case
  std::optional<Connection> connection_;
};

// Returns the text as one segment of a path, or as a value in a query.
std::string escaped(std::string_view text);

}  // namespace cli
