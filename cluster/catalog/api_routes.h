#pragma once

// The routes that modules add to the API, for clients and for other nodes. Routes that stream, or
// that take part in Docker's own API, are rows in proxy/api/routes.cc.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/fields.h"
#include "base/task.h"
#include "cluster/catalog/principal.h"
#include "cluster/nodes.h"
#include "docker/query.h"

namespace catalog {

// What a handler adds to its response and to the request's entry in the audit log.
struct ApiExtras {
  int status = 0;       // replaces the route's
  std::string headers;  // whole lines, each with its line end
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
  mutable std::vector<std::string> warnings = {};  // about the body; see ApiRoute::unknownMembers
};

// What a route acts on. A non-admin's request for a protected target is refused before it reaches
// the handler.
enum class Target : uint8_t {
  undeclared,  // cannot be registered
  none,        // nothing that can be protected
  viewed,      // it shows only what everybody may see of a protected object
  inBody,  // objects that the body names; the handler checks them, because only it can find them
  // The {…} of the path names one of these.
  volume,
  stack,
  job,
  webhook,
};

enum class UnknownMembers : uint8_t {
  refused,   // because a misspelled member would select a default
  reported,  // in ApiRequest::warnings; only for a route that changes nothing
  ignored,   // the body may come from any program, so nothing in it is checked
};

// The strings are literals.
struct ApiRoute {
  std::string_view method;
  // It may end with the names and OpenAPI types of the parameters: "/drover/x?all:boolean&node".
  std::string_view pattern;
  std::string_view action;  // KIND.VERB, as in proxy::Route
  Target target = Target::undeclared;
  std::string_view help;     // for the API reference
  size_t maxBody = 0;        // bytes; with 0, a route without a request type reads no body
  int status = 200;          // of a success
  bool needsCluster = true;  // outside of a cluster the request goes to the engine
  UnknownMembers unknownMembers = UnknownMembers::refused;
  std::string_view requestMedia = {}, responseMedia = {};  // if the body is not one JSON value
  // The route is refused while a node has a lower version (cluster/wire_version.h).
  uint32_t wireVersion = 0;

  // ApiRoutes sets the rest.
  std::string_view query = {};
  const base::JsonType* request = nullptr;
  const base::JsonType* response = nullptr;
  bool isForNodes = false;
  bool isClusterWide = false;  // see ApiRoutes::addClusterWide()
  std::function<base::Task<std::string>(const ApiRequest&)> handler = {};
};

// The response of a route with ApiRoute::responseMedia. `Item` is the type of its lines, if any.
template <class Item = void>
struct Content {
  std::string bytes;
};

// Gives each kind of result of a handler its type and its bytes.
template <class T>
struct ResponseOf {
  static_assert(!std::is_same_v<T, std::string>, "a route responds with a type of clients/api");
  static constexpr const base::JsonType* type = &base::JsonTypeOf<T>::type;
  static std::string encode(const T& value) { return base::encodeJson(value) + "\n"; }
};
template <class T>
struct ResponseOf<base::Encoded<T>> {
  static constexpr const base::JsonType* type = &base::JsonTypeOf<T>::type;
  static std::string encode(base::Encoded<T> value) { return std::move(value.json); }
};
template <>
struct ResponseOf<void> {
  static constexpr const base::JsonType* type = nullptr;
};
template <class Item>
struct ResponseOf<Content<Item>> {
  static constexpr const base::JsonType* type = ResponseOf<Item>::type;
  static std::string encode(Content<Item> value) { return std::move(value.bytes); }
};
template <class T>
struct ResponseOf<base::Task<T>> {
  static constexpr const base::JsonType* type = ResponseOf<T>::type;
};

// A handler takes `const ApiRequest&`, and `const Body&` if the route has a body. Both outlive its
// task. It returns the response, or a base::Task of it, and throws base::ApiError. base::Task<>
// responds with 204. The types are those of clients/api.
class ApiRoutes {
 public:
  // `nodes` must outlive it.
  explicit ApiRoutes(const cluster::Nodes& nodes) : nodes_(nodes) {}

  template <class Body = void, class Handler>
  void add(ApiRoute route, Handler handler) {
    auto call = [handler](const ApiRequest& request, [[maybe_unused]] const void* body) {
      if constexpr (std::is_void_v<Body>) {
        return handler(request);
      } else {
        return handler(request, *static_cast<const Body*>(body));
      }
    };
    route.request = ResponseOf<Body>::type;
    route.response = ResponseOf<std::invoke_result_t<decltype(call), ApiRequest&, void*>>::type;
    insert(std::move(route), [call](const ApiRequest& request, const void* body) {
      return respond(call(request, body));
    });
  }

  // A route that the receiving node serves, whichever environment the request is for.
  template <class Body = void, class Handler>
  void addClusterWide(ApiRoute route, Handler handler) {
    route.isClusterWide = true;
    add<Body>(std::move(route), std::move(handler));
  }

  // Describes a route of proxy/api/routes.cc, which has its own handler and protection check.
  template <class Response, class Body = void>
  void describe(ApiRoute route) {
    route.request = ResponseOf<Body>::type;
    route.response = ResponseOf<Response>::type;
    described_.push_back(completed(std::move(route)));
  }

  // A route that only other nodes can call. Its pattern starts with /drover/v1/. Its handler reads
  // and writes JSON text, in the formats of docs/design/formats.md; base::Task<> is an empty
  // object.
  template <class Handler>
  void addForNodes(std::string_view method, std::string_view pattern, Handler handler) {
    ApiRoute route{method, pattern, "peer.call", Target::none, "", maxPeerBody};
    route.isForNodes = true;
    route.handler = [handler](const ApiRequest& request) { return asTask(handler(request)); };
    routes_.push_back(std::move(route));
  }

  // A route that nodes of every environment can call.
  template <class Handler>
  void addForAllNodes(std::string_view method, std::string_view pattern, Handler handler) {
    addForNodes(method, pattern, std::move(handler));
    routes_.back().isClusterWide = true;
  }

  // Sets the check for a kind of target, which throws base::ApiError if the object with this name
  // is protected. Without a check, non-admins cannot use the routes of that kind.
  using Guard = std::function<base::Task<>(std::string name)>;
  void guard(Target target, Guard check) { guards_[target] = std::move(check); }

  const std::vector<ApiRoute>& all() const { return routes_; }
  const std::vector<ApiRoute>& described() const { return described_; }

  static constexpr size_t maxPeerBody = 8 * 1024 * 1024, defaultMaxBody = 64 * 1024;  // bytes

 private:
  using Typed = std::function<base::Task<std::string>(const ApiRequest&, const void* body)>;
  static ApiRoute completed(ApiRoute route);
  void insert(ApiRoute route, Typed handler);
  base::Task<std::string> serve(size_t index, const Typed& handler,
                                const ApiRequest& request) const;

  template <class T>
  static base::Task<std::string> respond(T response) {
    return asTask(ResponseOf<T>::encode(std::move(response)));
  }
  template <class T>
  static base::Task<std::string> respond(base::Task<T> work) {
    T response = co_await work;
    co_return ResponseOf<T>::encode(std::move(response));
  }
  static base::Task<std::string> respond(base::Task<> work);

  static base::Task<std::string> asTask(base::Task<std::string> body) { return body; }
  static base::Task<std::string> asTask(std::string body);
  static base::Task<std::string> asTask(base::Task<> work);

  const cluster::Nodes& nodes_;
  std::vector<ApiRoute> routes_, described_;
  std::map<Target, Guard> guards_;
};

}  // namespace catalog
