#pragma once

// Builds and connects the classes of this folder.

#include <map>
#include <string>

#include "ingress/balancer.h"
#include "ingress/balancer_faults.h"
#include "ingress/ports/container_ports.h"
#include "ingress/ports/loopback_relay.h"
#include "ingress/ports/port_service.h"
#include "ingress/proxy_takeover.h"
#include "ingress/starting_balancers.h"
#include "ingress/tls/certificate_orders.h"
#include "ingress/withdrawal.h"
#include "overlay/module.h"

namespace ingress {

struct ModuleOptions {
  std::string webhooks;  // ADDRESS:PORT of the webhook listener, or empty
  PortKernel kernel = hostPortKernel();
  HaproxyControl haproxy = hostHaproxy();
  BackendProbe probe = probeServers;
  std::string webHost = {};  // Balancer::Parts::webHost
};

struct Module {
  Module(catalog::Context& context, overlay::Module& overlay, const BalanceSettings& settings,
         const std::string& stateDir, const ModuleOptions& options);

  void reconfigure(const BalanceSettings& settings, const ModuleOptions& options);
  // Waits until HAProxy and the kernel do what this node knows now.
  base::Task<> settled();
  // Applies changes as withChanges() takes them, and waits until all nodes use the new weights.
  base::Task<> changeWeights(api::WeightChanges changes);
  // Returns why each route cannot serve, by name, except for routes that the user has stopped.
  std::map<std::string, std::string> failingRoutes() const;
  // Returns when this node's certificates expire, by name, in seconds since 1970. It lists only
  // those about which users are to be warned.
  std::map<std::string, int64_t> certificateEnds() const;

  catalog::Context& c;
  PortService ports;
  LoopbackRelay loopbackRelay;
  ContainerPorts containerPorts;
  CertificateOrders orders;
  BalancerFaults faults;
  Balancer balancer;
  StartingBalancers starting;
  ProxyTakeover takeover;
  Withdrawal withdrawal;
};

}  // namespace ingress
