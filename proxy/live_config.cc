#include "proxy/live_config.h"

#include <unistd.h>

#include <algorithm>

#include "base/tcp.h"
#include "ingress/ports/host_ports.h"
#include "workloads/apps/port_checks.h"

namespace proxy {
namespace {

cluster::AgentOptions agentOptions(const Config& config) {
  cluster::AgentOptions options;
  options.stateDir = config.stateDir;
  options.name = config.name;
  options.droverVersion = DROVER_VERSION;
  options.gossipPort = static_cast<uint16_t>(config.gossipPort);
  for (const std::string& each : config.nodeLabels) {
    size_t equals = each.find('=');
    options.labels[each.substr(0, equals)] =
        equals == std::string::npos ? std::string() : each.substr(equals + 1);
  }
  return options;
}

// The old listener closes first, because the new one may have its port. It opens again if the new
// one cannot, and `wanted` becomes `current`.
void moveListener(const char* name, const std::optional<Address>& current,
                  std::optional<Address>& wanted, std::string& error,
                  const std::function<void(const std::optional<Address>&)>& listenAt) {
  if (wanted == current) return;
  try {
    listenAt(wanted);
  } catch (const std::runtime_error& failure) {
    error = std::string(name) + ": " + failure.what();
    wanted = current;
    listenAt(current);
  }
}

}  // namespace

Parts::Options partsOptions(const Config& config) {
  Parts::Options options;
  options.enginePath = config.engine.path;
  options.connectTimeout = config.connectTimeout;
  options.maxBodyBytes = config.maxBodyBytes;
  options.agent = agentOptions(config);
  options.swarmApi = config.swarmApi;
  options.settings = config;
  options.listeners = listenersOf(config);
  options.shownSettings = shownSettings(config);
  if (config.tlsCert.empty()) options.ingress.webHost = auth::hostOfOrigin(config.webUrl);
  if (config.webhookListen) {
    Address own = *config.webhookListen;
    if (own.host == "0.0.0.0") own.host = "127.0.0.1";
    if (own.host == "::") own.host = "::1";
    options.ingress.webhooks = encode(own);
  }
  return options;
}

LiveConfig::LiveConfig(const Config& own, Parts& parts, Server& server)
    : parts_(parts), server_(server), own_(own), active_(own) {
  serveWebhooks(own.webhookListen);
  parts.clusterSettings.setHost(*this);
}

void LiveConfig::setOwn(Config own) {
  own_ = std::move(own);
  parts_.clusterSettings.apply();
}

api::TextMap LiveConfig::ownSettings() const {
  api::TextMap own;
  for (const auto& [name, value] : shownSettings(own_)) {
    if (isSharedSetting(name) && own_.givenKeys.contains(name)) own[name] = value;
  }
  return own;
}

void LiveConfig::serveWebhooks(const std::optional<Address>& address) {
  webhookServer_.reset();
  if (address)
    webhookServer_.emplace(parts_.context, *address, parts_.services.webhooks, parts_.audit.log);
}

// A published port is a rule of the kernel, beside which a listener can still be opened.
void LiveConfig::requireUnpublished(const std::string& setting, uint16_t port,
                                    const std::string& protocol) const {
  const apps::PortChecks ports{parts_.context.nodes, parts_.context.index,
                               parts_.services.directory, parts_.ingress.balancer};
  const std::string publisher = ports.publisherOf(port, protocol);
  if (!publisher.empty())
    throw std::runtime_error(setting + ": " + publisher + " publishes port " +
                             std::to_string(port) + "; use another port");
}

// The load balancer opens an entrypoint only for a route, so an unused one can be forced.
void LiveConfig::checkEntrypoints(const Config& next, bool isForced) const {
  if (next.balanceEntries == active_.balanceEntries) return;
  const ingress::Balancer& balancer = parts_.ingress.balancer;
  for (const ingress::Entry& entry :
       ingress::parseEntries(next.balanceEntries).value_or(std::vector<ingress::Entry>())) {
    const auto hasPort = [&entry](const ingress::Entry& each) { return each.collidesWith(entry); };
    const auto usesIt = [&entry](const ingress::Route& route) {
      return std::ranges::contains(route.entries, entry.name, &ingress::Entry::name);
    };
    const bool isUdp = entry.kind == ingress::Entry::Kind::udp;
    const auto& routes = isUdp ? balancer.currentPlan().udpRoutes : balancer.currentPlan().routes;
    const auto isOpen = [&hasPort](const ingress::Route& route) {
      return std::ranges::any_of(route.entries, hasPort);
    };
    if (std::ranges::any_of(balancer.entries(), hasPort) || std::ranges::any_of(routes, isOpen) ||
        (isForced && std::ranges::none_of(routes, usesIt)))
      continue;
    const std::string protocol = isUdp ? "udp" : "tcp";
    requireUnpublished("lb_entrypoints", entry.port, protocol);
    if (ingress::hostPorts().contains({protocol, entry.port}))
      throw std::runtime_error("lb_entrypoints: another program listens on port " +
                               std::to_string(entry.port));
  }
}

void LiveConfig::checkListeners(const Config& next) const {
  if (next.webListen && next.webhookListen && next.webListen->port == next.webhookListen->port)
    throw std::runtime_error("web_listen and webhook_listen need different ports");
  const auto entries =
      ingress::parseEntries(next.balanceEntries).value_or(std::vector<ingress::Entry>());
  for (const auto& [name, member] : {std::pair("web_listen", &DaemonSettings::webListen),
                                     {"webhook_listen", &DaemonSettings::webhookListen}}) {
    const std::optional<Address>&wanted = next.*member, &current = active_.*member;
    if (!wanted || (wanted == current && next.balanceEntries == active_.balanceEntries)) continue;
    const std::string start = std::string(name) + ": ";
    if (!current || current->port != wanted->port) requireUnpublished(name, wanted->port, "tcp");
    if (std::ranges::any_of(entries, [port = wanted->port](const ingress::Entry& each) {
          return each.port == port && each.kind != ingress::Entry::Kind::udp;
        }))
      throw std::runtime_error(start + "its port is an entrypoint of the load balancer");
    try {
      // Port 0 tests only the address.
      base::listenTcp(wanted->host, current && current->port == wanted->port ? 0 : wanted->port);
    } catch (const std::runtime_error& error) {
      throw std::runtime_error(start + error.what());
    }
  }
}

void LiveConfig::checkRoutes(const Config& next) const {
  const ingress::BalancePlan& plan = parts_.ingress.balancer.currentPlan();
  const auto entries =
      ingress::parseEntries(next.balanceEntries).value_or(std::vector<ingress::Entry>());
  const std::vector<ingress::Entry>& before = parts_.ingress.balancer.entries();
  for (const std::vector<ingress::Route>* routes : {&plan.routes, &plan.udpRoutes}) {
    for (const ingress::Route& route : *routes) {
      for (const ingress::Entry& used : route.entries) {
        const auto isSame = [&used](const ingress::Entry& each) {
          return each.name == used.name && each.collidesWith(used) && each.kind == used.kind;
        };
        if (std::ranges::any_of(before, isSame) && std::ranges::none_of(entries, isSame))
          throw std::runtime_error(
              ("lb_entrypoints: route " + route.router.name)
                  .append(" uses the entrypoint ")
                  .append(used.name)
                  .append("; keep its name, address and port, or use --force"));
      }
    }
  }
  const auto opensEntries = [&next](const cluster::NodeView& node) {
    return ingress::opensEntries(next, node.record.labels);
  };
  if (next.balanceNodes != active_.balanceNodes && !plan.routes.empty() &&
      std::ranges::none_of(parts_.context.nodes.nodeViews(), opensEntries))
    throw std::runtime_error(
        "balance_nodes: no node has this label, so no route would be served; label a node first, "
        "or use --force");
}

void LiveConfig::checkSettings(const api::TextMap& values, bool isForced) const {
  const Config next = withShared(own_, values);
  checkListeners(next);
  checkEntrypoints(next, isForced);
  if (next.acmeDnsHook != active_.acmeDnsHook && !next.acmeDnsHook.empty() &&
      ::access(next.acmeDnsHook.c_str(), X_OK) != 0)
    throw std::runtime_error("acme_dns_hook: cannot run " + next.acmeDnsHook);
  if (next.acmeEabKeyFile != active_.acmeEabKeyFile && !next.acmeEabKeyFile.empty() &&
      ::access(next.acmeEabKeyFile.c_str(), R_OK) != 0)
    throw std::runtime_error("acme_eab_key_file: cannot read " + next.acmeEabKeyFile);
  if ((next.acmeEabKid != active_.acmeEabKid || next.acmeEabKeyFile != active_.acmeEabKeyFile) &&
      next.acmeEabKid.empty() != next.acmeEabKeyFile.empty())
    throw std::runtime_error("set both acme_eab_kid and acme_eab_key_file, or neither");
  if (!isForced) checkRoutes(next);
}

void LiveConfig::applySettings(const api::TextMap& values) {
  Config next = withShared(own_, values);
  std::string error;
  moveListener("web_listen", active_.webListen, next.webListen, error,
               std::bind_front(&Server::serveWeb, &server_));
  moveListener("webhook_listen", active_.webhookListen, next.webhookListen, error,
               std::bind_front(&LiveConfig::serveWebhooks, this));
  const diagnosis::Settings before = shownSettings(active_), after = shownSettings(next);
  active_ = std::move(next);
  for (const auto& [name, value] : after) {
    if (isSharedSetting(name) && before.at(name) != value)
      parts_.context.log.info("setting applied", {{"setting", name}, {"value", value}});
  }
  if (before != after) parts_.reconfigure(partsOptions(active_));
  if (!error.empty()) throw std::runtime_error(error);
}

}  // namespace proxy
