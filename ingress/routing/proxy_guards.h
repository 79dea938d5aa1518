#pragma once

// Access control that a user's own proxy applies outside the labels of its backends. The load
// balancer reads only those labels, so it would open these sites when that proxy is removed. Pure.

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cluster/catalog/object_kind.h"
#include "ingress/routing/balance_plan.h"

namespace ingress {

// Describes each such setting that a container's entry in the engine's list shows.
std::set<std::string> proxyGuardsOf(std::string_view entry);
// The same for the routes that another proxy serves. `hasTlsPort` is true if it serves HTTPS too.
std::set<std::string> proxyGuardsOf(const BalancePlan& plan, bool hasTlsPort);

// Returns whether the container may read the labels of others.
bool mayBeProxy(std::string_view image, std::string_view entry);

// The descriptions of all that were seen, and whether the user has agreed to do without each.
using ProxyGuards = std::map<std::string, bool>;

std::string encodeProxyGuards(const ProxyGuards& guards);
ProxyGuards decodeProxyGuards(std::string_view json);

inline constexpr catalog::ObjectKind<ProxyGuards> proxyGuardsKind{
    "balance-proxy-guards",
    [](std::string_view, const auto& stored) {
      return std::optional(decodeProxyGuards(stored.value));
    },
    encodeProxyGuards};

// Returns why routes with another proxy's labels must not be served, or an empty string.
std::string whyClosed(const ProxyGuards& guards);

// Makes the HTTP routes without drover's own labels unavailable for this reason, and the TCP routes
// with TLS options. They are left to the other proxy while it publishes the port of one of the HTTP
// `entries`.
void closeForeignRoutes(BalancePlan& plan, const std::string& reason,
                        const std::vector<Entry>& entries, const std::set<uint16_t>& published);

}  // namespace ingress
