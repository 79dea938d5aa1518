#pragma once

// The tables in which HAProxy finds the backend of a request or a connection: maps of regular
// expressions, which a command replaces atomically. Pure.
//
// The key is ACLS:HOST:PATH. ACLS lists the IDs of the configuration's ACLs that hold, and HOST
// never contains a colon. For a connection, HOST is the server name of TLS and PATH is empty. The
// first row that matches yields BACKEND/ROUTE/PARAMETER/..., with percent-encoded parameters.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "ingress/haproxy/layout.h"

namespace ingress {

// The frontend that terminates TLS for TCP routers. Their rows yield to:NAME/BACKEND.
inline const std::string tcpTlsStage = "tcp.tls";

// Returns the ACLs that the router's rows depend on. One host and one path per condition need none.
std::vector<std::string> aclsOf(const labels::Router& router);
std::string aclId(std::string_view acl);

// Returns whether a TCP router takes every connection, whatever its server name.
bool takesAllConnections(const labels::Router& router);

struct EntryRoutes {
  Entry entry;
  std::vector<const Route*> tcp, http;  // by priority
};
// Returns the entrypoints that are open, by name. The result refers to `plan`.
std::map<std::string, EntryRoutes> routesByEntry(const BalancePlan& plan);

// Returns whether connections to the entrypoint are routed before any request is read.
bool routesConnections(const Entry& entry, const Layout& layout);

// Returns the file name of an entrypoint's table.
std::string tableName(const Entry& entry, bool isForConnections);

using RouteTables = std::map<std::string, std::string>;  // the rows, by file name
// `layout` must have a backend for every route of `needs`.
RouteTables routeTables(const BalancePlan& plan, const LayoutNeeds& needs, const Layout& layout);

}  // namespace ingress
