#pragma once

// HAProxy on this host: keeps it as a plan wants it. It is a process of its own that goes on while
// droverd is away; whoever comes finds by its description what it does. Servers come and go by
// commands, everything else by a reload, in which no connection is lost. Blocks: for base::offload.

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ingress/haproxy/certificate_list.h"
#include "ingress/haproxy/haproxy_config.h"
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
};

// A route that HAProxy does not take, as it was then.
struct RefusedRoute {
  labels::Router router;
  labels::RoutedService service;
  std::vector<labels::Step> steps;
  std::string why;
};

// What was done last, and what came of it.
struct HaproxyDone {
  bool isRunning = true;  // or may be, from before a restart of ours
  std::string structure;  // HaproxyConfig::structure of what it does; empty: not known
  AllSlots slots;         // as it has them
  Certificates certificates;
  std::vector<std::string> problems;            // of routes that are served all the same
  std::map<std::string, RefusedRoute> refused;  // by id
  std::set<uint16_t> taken;                     // ports on which others listen
  std::string fault;                            // why it is not as the plan wants it; else empty
  uint64_t reloads = 0;
  std::chrono::duration<double> took{0};  // from the order until HAProxy went by it
};

// Carries out an order. With no port to listen on HAProxy is ended.
using HaproxyControl = std::function<HaproxyDone(HaproxyOrder order, HaproxyDone before)>;
HaproxyControl hostHaproxy();
// What it counts, as it lists it ("show stat"); empty if it does not run.
std::string haproxyStatistics(const std::string& directory);

}  // namespace ingress
