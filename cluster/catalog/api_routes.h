#pragma once

// The JSON routes that modules add to the API, for clients and for other nodes. Routes that stream,
// or that take part in Docker's own API, are rows in proxy/api/routes.cc.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/task.h"
#include "cluster/catalog/principal.h"
#include "docker/query.h"

namespace catalog {

// What a handler adds to its response and to the request's entry in the audit log.
struct ApiExtras {
  int status = 0;           // replaces the route's
  std::string contentType;  // replaces application/json
  std::string headers;      // whole lines, each with its line end
  std::map<std::string, std::string> audited;
};

struct ApiRequest {
  Principal principal;
  std::string object;  // what stands for {…} in the pattern, decoded
  docker::Query query;
  std::string body;
  bool liftsProtection = false;   // see docker/protection.h
  std::string client = {};        // its IP address, or its process
  int64_t credentialExpires = 0;  // in seconds since 1970; 0 if it does not
  mutable ApiExtras extras = {};
};

// The strings are literals.
struct ApiRoute {
  std::string_view method, pattern;
  std::string_view action;      // KIND.VERB, as in proxy::Route
  std::string_view help;        // for docs/reference/api.md
  size_t maxBody = 0;           // bytes; with 0 the body is not read
  int status = 200;             // of a success
  std::string_view alias = {};  // an earlier pattern that keeps working
  bool needsCluster = true;     // outside of a cluster the request goes to the engine
  bool isForNodes = false;
  bool isClusterWide = false;  // see ApiRoutes::addClusterWide()
  std::function<base::Task<std::string>(const ApiRequest&)> handler = {};
  std::string_view members = {};  // see ApiRoutes::declareMembers()
};

// A handler takes `const ApiRequest&`, which outlives its task, and throws base::ApiError. It
// returns the JSON of the response as std::string or base::Task<std::string>, or base::Task<> for
// an empty object. An empty string is sent as 204.
class ApiRoutes {
 public:
  template <class Handler>
  void add(ApiRoute route, Handler handler) {
    route.handler = [handler](const ApiRequest& request) { return asTask(handler(request)); };
    routes_.push_back(std::move(route));
  }

  // A route that only other nodes can call. Its pattern starts with /drover/v1/.
  template <class Handler>
  void addForNodes(std::string_view method, std::string_view pattern, Handler handler) {
    add({method, pattern, "peer.call", "", maxPeerBody, 200, "", true, true}, std::move(handler));
  }

  // A route that the receiving node serves, whichever environment the request is for.
  template <class Handler>
  void addClusterWide(ApiRoute route, Handler handler) {
    add(route, std::move(handler));
    routes_.back().isClusterWide = true;
  }

  // A route that nodes of every environment can call.
  template <class Handler>
  void addForAllNodes(std::string_view method, std::string_view pattern, Handler handler) {
    addForNodes(method, pattern, std::move(handler));
    routes_.back().isClusterWide = true;
  }

  // Names the members of the body of the route that was added last, as base/request_members.h
  // describes. Its handler then gets them in that spelling.
  void declareMembers(std::string_view members) { routes_.back().members = members; }

  const std::vector<ApiRoute>& all() const { return routes_; }

  static constexpr size_t maxPeerBody = 8 * 1024 * 1024;  // bytes

 private:
  static base::Task<std::string> asTask(base::Task<std::string> body) { return body; }
  static base::Task<std::string> asTask(std::string body) { co_return body; }
  static base::Task<std::string> asTask(base::Task<> work) {
    co_await work;
    co_return "{}";
  }

  std::vector<ApiRoute> routes_;
};

}  // namespace catalog
