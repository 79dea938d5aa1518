// What the load balancer reads from HAProxy, from its stored layout and from an ACME server.

#include <string_view>

#include "ingress/haproxy/backend_counters.h"
#include "ingress/haproxy/old_workers.h"
#include "ingress/tls/renewal_info.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const ingress::Layout stored = ingress::decodeLayout(text);
  fuzz::require(ingress::decodeLayout(ingress::encode(stored)).pools.size() == stored.pools.size());

  ingress::Layout layout;
  layout.pools.push_back({{}, 1, {{"b", "route", 0, {{"stot", 5}}}}});
  ingress::parseBackendCounters(text);
  ingress::countersByRoute(text, layout);
  ingress::parseFailedChecks(text, layout, {{"b", ingress::Slots(1)}});
  for (const pid_t worker : ingress::parseOldWorkers(text)) fuzz::require(worker > 1);
  fuzz::require(ingress::parseRenewalTime(text, size).value_or(1) > 0);
  return 0;
}
