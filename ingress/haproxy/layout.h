#pragma once

// What a running HAProxy has room for, and which route uses which of its backends. Pure.
//
// HAProxy cannot add a backend or an ACL without a reload, and every reload leaves a worker behind
// for as long as it has connections. Its configuration therefore has spare backends, and keeps what
// earlier routes needed. A plan that fits into the layout is applied by commands alone.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ingress/haproxy/backend_kind.h"

namespace ingress {

// The counters of one backend, by their columns in "show stat".
using BackendCounters = std::map<std::string, uint64_t>;

struct Backend {
  std::string name;
  std::string route = {};          // the ID of its route; empty for a spare
  uint64_t releasedAt = 0;         // orders the spares; 0 if it was never used
  BackendCounters inherited = {};  // what HAProxy counted for its earlier routes
  bool operator==(const Backend&) const = default;
};

// Backends that differ only in their names.
struct BackendPool {
  BackendKind kind;
  size_t slots = 0;  // for servers, in each backend
  std::vector<Backend> backends = {};
  bool operator==(const BackendPool&) const = default;
};

// What the frontends have to be able to do.
struct FrontendNeeds {
  // ACLs for the matchers that the routing tables cannot express.
  std::vector<std::string> httpAcls, tcpAcls;
  std::set<uint16_t> sharedPorts;  // HTTPS ports whose connections are first routed by TLS name
  bool answersChallenge = false;   // TLS-ALPN-01
  bool operator==(const FrontendNeeds&) const = default;
};

struct Layout {
  std::vector<BackendPool> pools;
  FrontendNeeds frontends;
  uint64_t releases = 0;
  uint64_t generation = 0;  // counts reloads, so that each has a structure of its own
  bool operator==(const Layout&) const = default;
};

struct LayoutNeeds {
  struct OfRoute {
    RouteBackend backend;
    size_t servers = 0;
  };
  std::map<std::string, OfRoute> routes;  // by ID
  FrontendNeeds frontends;
  std::string cookieKey;
};
LayoutNeeds needsOf(const BalancePlan& plan, const std::string& cookieKey, bool hasChallenge);

// Returns a layout for a reload: what is needed, spares, and a limited part of `before`.
Layout newLayout(const LayoutNeeds& needs, const Layout& before = {});

// Returns `running` with a backend for every route, or nothing if that takes a reload. `counters`
// returns those of all backends by name, and is called only if a route needs another backend.
using CounterSource = std::function<std::map<std::string, BackendCounters>()>;
std::optional<Layout> fitLayout(const LayoutNeeds& needs, Layout running,
                                const CounterSource& counters);

// The layout is stored so that a restart of droverd needs no reload. Text that cannot be read
// yields an empty layout.
std::string encode(const Layout& layout);
Layout decodeLayout(std::string_view json);

}  // namespace ingress
