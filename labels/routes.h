#pragma once

// How requests from outside find a container, as its labels or its environment ask: which of them
// are meant for it, what is done to them on the way, and at which port it takes them. Values, in
// whichever dialect they were written (traefik_labels.h, balance_labels.h, virtual_hosts.h).

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "docker/create_request.h"
#include "labels/rule.h"

namespace labels {

// What is looked at of a request, or of the beginning of a TLS connection (`serverName`, where "*"
// is any, and none).
struct Matcher {
  enum class Kind { host, path, pathPrefix, method, header, query, client, serverName };
  Kind kind = Kind::host;
  std::string value;     // hosts in lower case
  std::string key = {};  // the name of a header, or of a parameter of the query
  bool isRegex = false;
  bool isNot = false;
  bool operator==(const Matcher&) const = default;
};
using Condition = std::vector<Matcher>;  // all of them have to hold

struct Router {
  std::string name;
  std::string rule;            // as it was written
  std::vector<Condition> any;  // one of them has to hold; none: nothing is meant
  int64_t priority = 0;        // the higher is asked first
  // Where requests come in: names of entries, or ports as in "8443/tls". Empty: the first of its
  // kind.
  std::vector<std::string> entries;
  std::string service;
  std::vector<std::string> middlewares;
  // For which it is to have certificates, and "*.example.com"; empty: the hosts of its rule.
  std::vector<std::string> domains;
  std::string certificate;  // the name of the one to show; empty: whichever is for the host
  std::string tlsOptions;   // Traefik's, which may ask for a client certificate; not applied
  bool isUdp = false;       // datagrams, which have no rule
  bool isTcp = false;       // connections, whatever they carry
  bool isTls = false;
  bool isPassedThrough = false;  // TLS is the container's to end
  // Serves https as well, and leads there, if there is a certificate for its hosts.
  bool prefersTls = false;
  bool hasOwnLabels = false;  // it is defined by io.drover.lb.*, which no other proxy reads
  bool operator==(const Router&) const = default;
};

// Has a client stay with the container that answered it first.
struct StickyCookie {
  std::string name;  // empty: there is none
  bool isSecure = false, isHttpOnly = false;
  std::string sameSite, domain, path;
  uint64_t maxAge = 0;  // seconds; 0: for the browser's session
  bool operator==(const StickyCookie&) const = default;
};

// What each node's balancer asks of each server by itself, by HTTP.
struct ServerCheck {
  std::string path;  // empty: nothing
  std::string method = "GET";
  std::vector<std::pair<std::string, std::string>> headers;
  uint64_t status = 0;  // 0: any from 200 to 399
  std::chrono::milliseconds interval{30'000}, timeout{5'000};
  bool operator==(const ServerCheck&) const = default;
};

// Other containers, to which the labels of one send requests.
struct RouteTarget {
  std::string name;            // PROJECT/SERVICE, or that of a container
  std::vector<Rule> selector;  // or else of their labels
  bool empty() const { return name.empty() && selector.empty(); }
  // Whether it means a container with these names and labels.
  bool means(const std::vector<std::string>& names, const docker::LabelPairs& labels) const;
  bool operator==(const RouteTarget&) const = default;
};

// Whether a node sends requests to the containers of others: always, if it has none itself, never.
enum class Locality { any, preferLocal, onlyLocal };

inline constexpr uint64_t maxWeight = 256;  // HAProxy's

// What all containers of a service have to agree on.
struct ServiceOptions {
  std::string name;
  std::string scheme = "http";  // or "https", "h2c", "tcp"
  bool usesLeast = false;       // the one with the fewest connections, instead of all in turn
  bool passesHost = true;       // the header Host, as the client sent it
  Locality locality = Locality::any;
  uint64_t proxyProtocol = 0;  // its version, by which servers are told of clients; 0: not
  std::chrono::milliseconds slowStart{0};  // until a new server has its full weight
  // How long a server may send nothing, and how long a WebSocket or a TCP session may carry no
  // data. Zero means no limit.
  std::chrono::milliseconds responseTimeout{0}, idleTimeout{0};
  StickyCookie cookie;
  ServerCheck check;
  // Other services, by name, that share its requests in proportion to these weights.
  std::vector<std::pair<std::string, uint64_t>> weighted;
  bool operator==(const ServiceOptions&) const = default;
};

// Those who take the requests of a router: all containers that have a service of this name.
struct RoutedService : ServiceOptions {
  uint16_t port = 0;
  uint64_t weight = 1;
  // Who takes them instead of the container itself, if one of both is given.
  std::string host;  // outside of the cluster: a name or an address
  RouteTarget target;
  bool isOwn() const { return host.empty() && target.empty() && weighted.empty(); }
  bool operator==(const RoutedService&) const = default;
};

// Takes scheme, host and port of "https://example.com:8443". Throws BadValue.
void readServerUrl(std::string_view url, RoutedService& service);

// Something that is done to a request or its answer.
struct Step {
  enum class Kind {
    redirectScheme,  // scheme, port or "", "permanent" or ""
    redirectRegex,   // expression, replacement, "permanent" or ""
    stripPrefix,     // prefixes
    addPrefix,
    replacePath,
    replacePathRegex,  // expression, replacement
    requestHeader,     // name, value or "" to remove it
    responseHeader,
    // Another server is asked whether it may pass: scheme, host, port, path, names of headers that
    // are told to it (none: all), and of those that are taken over from its answer.
    forwardAuth,
    basicAuth,  // realm, header for the user's name or "", "keep" or "", and NAME:HASH each
    allowFrom,  // addresses and subnets
    rateLimit,  // requests, milliseconds, and how many more may come at once
    maxBody,    // bytes
    compress,
    retry,   // attempts
    refuse,  // why nothing is served, and "mistake" if no other proxy could serve it either
  };
  Kind kind = Kind::refuse;
  std::vector<std::string> words = {};
  bool operator==(const Step&) const = default;
};

// Returns whether the step asks for a password or checks the client's address.
bool guardsAccess(const Step& step);

struct Middleware {
  std::string name;
  std::vector<Step> steps;
  std::vector<std::string> chained = {};  // the names of others, in whose place it stands
  bool operator==(const Middleware&) const = default;
};

// Follows NAME in the middleware that `users` and `allow` add to the Traefik router of that name.
inline constexpr std::string_view guardsSuffix = "+guards";
inline bool isOwnGuard(std::string_view middleware) {
  return middleware.find(guardsSuffix) != std::string_view::npos;
}

struct Routes {
  std::vector<Router> routers;
  std::vector<RoutedService> services;
  std::vector<Middleware> middlewares;
  std::vector<std::string> warnings;  // what has no effect, by label and reason
  // Why these labels are rejected if they are new. Stored ones are served.
  std::vector<std::string> refusals = {};
  bool empty() const { return routers.empty() && services.empty() && middlewares.empty(); }
};

// Of a container that is a clone: the name of its original, whose requests it can take.
inline constexpr const char* cloneLabel = "io.drover.clone-of";

// What can ask for routes.
struct RouteSource {
  Labels labels;
  std::vector<std::string> env;    // NAME=VALUE
  std::vector<uint16_t> tcpPorts;  // that it exposes
  std::string name;                // of the container, if it is known
};
RouteSource routeSource(const docker::CreateRequest& request, std::string name);

// Whether the text of a spec may ask for routes at all: most need not be read.
bool mayAskForRoutes(std::string_view spec);

// All that it asks for. Throws Problem for what cannot be read.
Routes routesOf(const RouteSource& source);

}  // namespace labels
