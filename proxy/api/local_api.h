#pragma once

// The API of this one host: its engine, with ping, version and lists of containers answered in its
// place. What clients of a host in no cluster see, and what other nodes ask for.

#include "base/transfer.h"
#include "docker/local_engine.h"
#include "proxy/http/exchange.h"
#include "proxy/http/metrics.h"
#include "proxy/http/relay.h"
#include "proxy/http/route.h"

namespace proxy {

class LocalApi : public docker::LocalEngine {
 public:
  // All must outlive it.
  LocalApi(docker::Engine& engine, docker::EngineState& state, docker::ContainerListCache& lists,
           Metrics& metrics)
      : docker::LocalEngine(engine, state, lists), metrics_(metrics) {}

  // Passes the request to our engine; lists know of what it changes before the client does.
  base::Task<> passThrough(Exchange& exchange, RouteMatch match);
  // The same with these options, of which it sets `hijack` and `onAnswer`.
  base::Task<> passWith(Exchange& exchange, RouteMatch match, RelayOptions options);
  // Answered here while our engine is there and would accept them; else by it.
  base::Task<> ping(Exchange& exchange, RouteMatch match);
  // The same, but it announces `apiVersion` if that is lower than the engine's own.
  base::Task<> pingUpTo(Exchange& exchange, RouteMatch match, std::string apiVersion);
  base::Task<> version(Exchange& exchange, RouteMatch match);
  base::Task<> containerList(Exchange& exchange, RouteMatch match);
  // Whether another node that asks for this with If-None-Match: `tag` would now be told that it has
  // it. False if that cannot be told at once, or for what is no list of containers.
  bool isStill(std::string_view target, std::string_view tag);

 private:
  bool canAnswer(const RouteMatch& match);

  Metrics& metrics_;
};

}  // namespace proxy
