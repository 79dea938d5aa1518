#pragma once

// HAProxy on this host: keeps it as a plan wants it. It is a process of its own that goes on while
// droverd is down, and the next droverd reads its state from its description. Routes, servers and
// certificates change by commands while they fit into its layout (layout.h). Anything else takes a
// reload, after which the old worker finishes its connections. Blocks: for base::offload.

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ingress/haproxy/backend_counters.h"
#include "ingress/haproxy/certificate_list.h"
#include "ingress/haproxy/haproxy_config.h"
#include "ingress/haproxy/route_tables.h"
#include "ingress/haproxy/server_slots.h"
#include "ingress/routing/balance_plan.h"
#include "ingress/tls/certificates.h"

namespace ingress {

struct HaproxyOrder {
  BalancePlan plan;
  bool hasSameRoutes = false;  // as the order before, but for their servers
  std::string directory;       // for its files
  CertificateSources certificates;
  std::string challenge;  // the certificate for TLS-ALPN-01 and its key, PEM; may be empty
  std::string thumbprint, webhooks;  // as HaproxySettings has them
  std::vector<std::string> trusted;
  std::string accessLog;  // HaproxySettings::accessLog
  std::string cookieKey;
  int maxConnections = BalanceSettings().balanceMaxConnections;
  int maxOldWorkers = BalanceSettings().balanceMaxOldWorkers;
};

// A route that HAProxy does not take, as it was then.
struct RefusedRoute {
  labels::Router router;
  labels::RoutedService service;
  std::vector<labels::Step> steps;
  std::string why;
  bool isRuleRefused = false;
};

// What was done last, and what came of it.
struct HaproxyDone {
  bool isRunning = true;  // or may be, from before a restart of ours
  std::string structure;  // HaproxyConfig::structure of what it does; empty: not known
  // What it has, if `structure` is known.
  Layout layout;
  AllSlots slots;
  RouteTables tables;
  CertificateList served;
  std::string challenge;  // HaproxyOrder::challenge

  Certificates certificates;
  std::vector<std::string> problems;            // of routes that are served all the same
  std::map<std::string, RefusedRoute> refused;  // by id
  std::set<uint16_t> taken;                     // ports on which others listen
  std::string fault;                            // why it is not as the plan wants it; else empty
  bool servesEarlierPlan = false;               // despite the fault
  uint64_t reloads = 0;
  uint64_t cutConnections = 0;  // of old workers that were ended, since the start of droverd
  std::chrono::duration<double> took{0};  // from the order until HAProxy went by it
};

// Carries out an order. With no port to listen on HAProxy is ended.
using HaproxyControl = std::function<HaproxyDone(HaproxyOrder order, HaproxyDone before)>;
HaproxyControl hostHaproxy();
bool isHaproxyRunning(const std::string& directory);
// Returns its counters in the form of "show stat", by route ID; empty if it does not run.
std::string haproxyStatistics(const std::string& directory);
// Returns the servers that fail the health checks of their routes.
FailedChecks haproxyFailedChecks(const std::string& directory, const Layout& layout,
                                 const AllSlots& slots);

}  // namespace ingress
