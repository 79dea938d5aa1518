#pragma once

// Traces a URL through DNS, entry point, certificate, rule and backends. The trace is computed from
// the cluster's state, and the URL is never requested. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingress/haproxy/haproxy.h"
#include "ingress/routing/balance_plan.h"
#include "operations/diagnosis/finding.h"

namespace diagnosis {

struct Url {
  bool isTls = false;
  std::string host;  // in lower case, and without brackets
  uint16_t port = 0;
  std::string path = "/";
  std::string query = {};
};
// Accepts http:// and https:// URLs.
std::optional<Url> parseUrl(std::string_view text);

// Returns whether a GET request for the URL, without further headers, meets the condition.
bool matches(const labels::Condition& condition, const Url& url);

Finding dnsStep(const Url& url, const std::vector<std::string>& resolved,
                const std::vector<std::string>& nodeAddresses);

struct BalancerFacts {
  const ingress::BalancePlan& plan;
  const ingress::AllServed& containers;
  const ingress::HaproxyDone& haproxy;
};
// Returns the route that serves the URL, or nullptr.
const ingress::Route* routeFor(const Url& url, const ingress::BalancePlan& plan);
// Returns the step for backends that accept no connection on the route's port.
Finding closedPortStep(uint16_t port, const std::vector<std::string>& closed, bool areAll);
Findings routeSteps(const Url& url, const BalancerFacts& facts);

}  // namespace diagnosis
