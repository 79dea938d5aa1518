#pragma once

// Which requests go to which containers, as the labels of all containers together ask. Pure: every
// node comes to the same, but for services that prefer containers of the node that is asked.
//
// Several containers may define the same router, service or middleware, by name. The first one that
// is well counts, by when it was made, so that a new definition takes over when the last container
// with the old one has gone, and nothing is ever without one. That others differ is said.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/container_record.h"
#include "ingress/ports/exposure.h"
#include "ingress/routing/entry.h"
#include "labels/routes.h"

namespace ingress {

// A container that takes requests.
struct Served {
  enum class Standing {
    out,       // it does not run, or is not healthy
    doubtful,  // its node is down, or its droverd alone: asked where there is no other
    stopping,  // those who are with it may stay
    ready,
  };
  std::string name;
  int64_t created = 0;  // seconds since 1970
  labels::Routes routes;
  Standing standing = Standing::out;
  std::string address;  // of its host in the mesh; empty: nowhere
  Reach reach;
  bool isHere = false;                             // on the node that makes the plan
  const catalog::ContainerFacts* facts = nullptr;  // as the index has them; for who asks by name
  // Of a service that answers beside others, whose containers together get so many of a hundred.
  std::string service = {};
  uint32_t share = 100;                    // with 0 its labels do not count either
  std::optional<uint64_t> weight = {};     // in the place of those of its labels
  std::vector<std::string> external = {};  // hosts that it stands for (io.drover.external)
  // For the state of its routes.
  std::string node = {}, state = {}, health = {};
  std::string workload = {};                   // the name of its service, or its own
  std::string stack = {};                      // of its service
  std::string invalid = {};                    // why its route labels cannot be read
  bool hasOwnLabels = false;                   // io.drover.lb.*, which no other proxy reads
  std::optional<labels::Routes> labeled = {};  // `routes` before separateRouteNames() changed them
  // See route_access.h.
  bool isMembers = false;            // a non-admin may have written its route labels
  bool isProtected = false;          // by its own configuration, or as its node reports
  bool isReportedProtected = false;  // the latter
};
using AllServed = std::map<std::string, Served>;  // by id

struct Server {
  std::string container;  // id; of one outside of the cluster ADDRESS:PORT
  std::string address;
  uint16_t port = 0;
  uint64_t weight = 1;
  bool isStopping = false;
  bool operator==(const Server&) const = default;
};

struct Route {
  std::string id;  // of letters and digits; another one if it is defined otherwise
  labels::Router router;
  labels::RoutedService service;
  std::vector<labels::Step> steps;
  std::vector<Entry> entries;  // where it is served
  std::vector<Server> servers;
  // No client gets there: its servers are asked whether requests of others may pass.
  bool isGuard = false;
  std::string problem;         // why it is not served; then the answer to its requests is 503
  bool lacksEntry = false;     // the problem is that no such entrypoint is configured
  bool hasOtherProxy = false;  // containers or services publish the ports of all its entries
  std::string shadowedBy;      // names the router that gets all its requests, and why
  bool hasMistake = false;     // it names something that no proxy could find
  bool isOverridden = false;   // the user has given that router its priority
  std::string partOf;          // the router of which it serves some requests, with more guards
  std::set<std::string> guardedRouters;  // other proxies' routers that apply its guards
  bool isProtected = false;              // a protected container defines its router or serves it
};

struct BalancePlan {
  std::vector<Route> routes;     // in the order in which they are asked, and then the guards
  std::vector<Route> udpRoutes;  // which the kernel serves, and not HAProxy
  std::vector<std::string> conflicts;
  std::vector<std::string> warnings;  // of labels that have no effect
  std::vector<Entry> opened;          // also without a route
  bool hasGuards = false;
  std::set<std::string> externalHosts;  // whose addresses it needs
  // The IDs of the services whose labels a protected route needs, with the name of that route.
  std::map<std::string, std::string> trustedServices;

  // That HAProxy is to listen on.
  std::set<uint16_t> ports() const;
};

// Of hosts outside of the cluster, by name.
using HostAddresses = std::map<std::string, std::vector<std::string>>;

// Returns the containers whose labels count: the healthy ones first, and then the oldest. A task
// that has exited, or whose node is down, defines nothing once its service has a better one.
std::vector<const AllServed::value_type*> definingContainers(const AllServed& all);

// Returns whether the route sends the clients of this entry point to HTTPS.
bool redirectsToHttps(const Route& route, const Entry& entry);

// The one host that a condition names; empty if it names none.
std::string exactHost(const labels::Condition& condition);

// Returns a route with the entries and steps that a router of `own` would have beside `all`.
Route resolveRouter(const labels::Router& router, const labels::Routes& own, const AllServed& all,
                    const std::vector<Entry>& entries);

// Returns one warning for each router in `routes` that could not be served beside `all`.
std::vector<std::string> whyNotServed(const labels::Routes& routes, const AllServed& all,
                                      const std::vector<Entry>& entries,
                                      const std::set<uint16_t>& published);

// `published`: ports of hosts that containers publish, which are theirs. `hasCertificate`: whether
// there is one for a host.
BalancePlan balancePlan(const AllServed& all, const std::vector<Entry>& entries,
                        const std::set<uint16_t>& published,
                        const std::function<bool(const std::string& host)>& hasCertificate,
                        const HostAddresses& addresses = {});

}  // namespace ingress
