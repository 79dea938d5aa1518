#include "ingress/module.h"

#include "base/json.h"
#include "cluster/catalog/unprotected.h"
#include "ingress/certificate_routes.h"
#include "ingress/ports/clients.h"
#include "labels/identity.h"
namespace ingress {
namespace {

constexpr size_t maxWeightChanges = 64 * 1024;  // bytes

Authority authorityOf(const cluster::ClusterConfig& config) {
  return {config.id, config.authorities.front(), config.authorityKey};
}

AcmeServer acmeServerOf(const BalanceSettings& settings) {
  return {settings.acmeServer,  settings.acmeEmail,  settings.acmeDnsHook,
          settings.acmeTlsAlpn, settings.acmeEabKid, settings.acmeEabKeyFile};
}

bool isPrivileged(const catalog::Restrictions& restrictions, const std::string& container) {
  return restrictions.hasDeployers && restrictions.protectedObjects &&
         restrictions.protectedObjects->isPrivileged(container);
}

api::Weights shownWeights(const catalog::ObjectStore& store) {
  const Weights weights = store.get(weightsKind).value_or(Weights());
  return {weights.begin(), weights.end()};
}

// Returns the containers that these changes name, by their own names or by their services.
std::vector<allowlist::Reference> weightedContainers(const catalog::Context& c,
                                                     const api::WeightChanges& changes) {
  auto isNamed = [&changes](const std::string& name) { return changes.contains(name); };
  std::vector<allowlist::Reference> containers;
  for (const cluster::Node& node : c.nodes.nodes()) {
    for (const auto& [id, entry] : c.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (std::ranges::any_of(facts.names, isNamed) ||
          isNamed(labels::identityOf({facts.labels.begin(), facts.labels.end()}).fullService()))
        containers.push_back({allowlist::Reference::Kind::container, entry->first, ""});
    }
  }
  return containers;
}

base::Task<api::Weights> setWeights(Module& ingress, api::WeightChanges changes, bool isAdmin) {
  if (!isAdmin)
    co_await catalog::requireUnprotected(ingress.c.restrictions,
                                         weightedContainers(ingress.c, changes));
  co_await ingress.changeWeights(std::move(changes));
  co_return shownWeights(ingress.c.store);
}

base::Task<api::Takeover> takeOver(Module& ingress) {
  api::Takeover takeover;
  takeover.accepted = co_await ingress.takeover.accept();
  co_await ingress.withdrawal.tellAll();
  co_return takeover;
}

// The other node's side of Withdrawal::tellAll(). A busy node may receive the sender's records
// later than one catch-up allows, so it waits for up to three seconds.
base::Task<> settleFor(Module& ingress, const catalog::ApiRequest& request) {
  constexpr int attempts = 12;
  const cluster::NodeId sender = *cluster::NodeId::parse(request.principal.name);
  const std::string seen(base::text(base::parseJson(request.body), "seen"));
  bool isKnown = seen.empty();
  for (int attempt = 0; attempt < attempts && !isKnown; attempt++)
    isKnown = co_await ingress.c.causality.catchUp(sender, seen);
  co_await ingress.ports.settled();
  co_await ingress.balancer.settled();
}

void addMetrics(const PortService& ports, const Balancer& balancer, base::MetricRegistry& metrics) {
  metrics.gauge("drover_shared_ports",
                "Ports that this node forwards to containers on other nodes.",
                [&ports] { return static_cast<double>(ports.shared()); });
  metrics.gauge("drover_shared_ports_sync_failed",
                "1 if the routing mesh ports could not be configured, otherwise 0.",
                [&ports] { return ports.fault().empty() ? 0 : 1; });
  metrics.gauge("drover_balance_routes", "Load balancer routes.",
                [&balancer] { return static_cast<double>(balancer.routes()); });
  metrics.gauge("drover_balance_sync_failed",
                "1 if HAProxy's configuration could not be applied, otherwise 0.",
                [&balancer] { return balancer.done().fault.empty() ? 0 : 1; });
  metrics.gauge("drover_balance_update_seconds", "Duration of the last update of HAProxy.",
                [&balancer] { return balancer.done().took.count(); });
  auto reloads = [&balancer] { return static_cast<double>(balancer.done().reloads); };
  metrics.counter("drover_balance_reloads_total", "Starts and reloads of HAProxy.", reloads);
  metrics.gauge("drover_balance_reloads", "Alias of drover_balance_reloads_total.", reloads);
  metrics.counter("drover_balance_cut_connections_total",
                  "Connections that were closed because of the setting lb_max_old_workers.",
                  [&balancer] { return static_cast<double>(balancer.done().cutConnections); });
}

}  // namespace

Module::Module(catalog::Context& context, overlay::Module& overlay, const BalanceSettings& settings,
               const std::string& stateDir, const ModuleOptions& options)
    : c(context),
      ports({c, overlay.networks, overlay.dataPath, overlay.isOn, options.kernel}),
      loopbackRelay(c.loop, c.log),
      containerPorts(
          {c, c.nodeClient, c.state, c.index, c.records, ports, c.restrictions, overlay.isOn}),
      orders({c, c.store, acmeServerOf(settings), stateDir + "/acme",
              [this](const auto& outdated) { return balancer.withoutCertificate(outdated); },
              [this] { return withdrawal.tellAll(); }}),
      faults(c),
      balancer({c, c.index, c.store, settings, stateDir + "/balance", overlay.isOn,
                [&overlay] { return overlay.dataPath.isSynced(); },
                std::bind_front(&PortService::addressOf, &ports),
                std::bind_front(&PortService::setRoutedPorts, &ports),
                [this] { return authorityOf(c.agent.config()); },
                [this] { return orders.challenge(); }, [this] { return orders.thumbprint(); },
                options.webhooks, options.haproxy, options.probe,
                [this](const std::string& name) { return orders.orders().contains(name); },
                [this] { return faults.ofOtherNode(); },
                std::bind_front(isPrivileged, std::cref(c.restrictions)), options.webHost}),
      starting(c,
               [this, directory = stateDir + "/balance"] {
                 return balancer.hasEntries() && !isHaproxyRunning(directory);
               }),
      takeover(c, balancer),
      withdrawal(
          {c, c.nodeClient, c.causality, c.index, c.publisher, [this] { return settled(); },
           clientsOf,
           [this](const std::string& id) { return balancer.serves(id) || ports.serves(id); }}) {
  ports.follow(c.feed);
  if (overlay.isOn) loopbackRelay.follow(c.feed);
  containerPorts.follow(c.feed);
  c.publisher.setDerivedRecords(std::bind_front(&ContainerPorts::settled, &containerPorts));
  orders.follow(c.feed);
  balancer.follow(c.feed);
  c.restrictions.listeners.emplace_back([this] { balancer.changed(); });
  orders.onChange([this] { balancer.changed(); });
  balancer.onReconciled([this] {
    orders.wantedChanged();
    takeover.planChanged();
    starting.markStarted();
    faults.publish(balancer.done().servesEarlierPlan ? balancer.done().fault : "");
  });
  if (overlay.isOn) c.local.beforeStops(std::bind_front(&Withdrawal::withdraw, &withdrawal));
  c.warnings.emplace_back([this] { return balancer.warnings(); });
  addMetrics(ports, balancer, c.metrics);

  c.routes.add({"GET", "/drover/balance", "balancer.read", catalog::Target::viewed,
                "Lists the load balancer's routes with their backends and errors."},
               [this](const auto&) { return balancer.report(); });
  c.routes.add({"GET", "/drover/balance/weights", "balancer.read", catalog::Target::viewed,
                "Returns the backend weights that override labels."},
               [this](const auto&) { return shownWeights(c.store); });
  c.routes.add<api::WeightChanges>(
      {"POST", "/drover/balance/weights", "balancer.update", catalog::Target::inBody,
       "Changes the weights of containers and services by name, atomically. `null` restores the "
       "default.",
       maxWeightChanges},
      [this](const auto& request, const auto& body) {
        return setWeights(*this, body, request.principal.isAdmin());
      });
  c.routes.add({"POST", "/drover/balance/take-over", "balancer.take-over", catalog::Target::none,
                "Lets the load balancer serve another proxy's routes without that proxy's own "
                "access control."},
               [this](const auto&) { return takeOver(*this); });
  addCertificateRoutes(c, balancer, orders);
  c.routes.addForNodes("POST", "/drover/v1/settle",
                       [this](const auto& request) { return settleFor(*this, request); });
}

void Module::reconfigure(const BalanceSettings& settings, const ModuleOptions& options) {
  orders.setServer(acmeServerOf(settings));
  balancer.reconfigure(settings, options.webhooks, options.webHost);
}

base::Task<> Module::settled() {
  co_await balancer.settled();
  co_await ports.settled();
}

base::Task<> Module::changeWeights(api::WeightChanges changes) {
  auto change = [&changes](std::optional<Weights>& weights) {
    base::Result<Weights> changed = withChanges(weights.value_or(Weights()), changes);
    if (!changed.ok()) throw base::ApiError(400, changed.why());
    weights = std::move(changed.value());
    return true;
  };
  co_await c.store.update(weightsKind, "", change);
  co_await withdrawal.tellAll();
}

std::map<std::string, std::string> Module::failingRoutes() const {
  std::map<std::string, std::string> failing;
  for (const RouteStatus& each : balancer.routeStatuses()) {
    if (each.isWanted && (each.state >= RouteStatus::State::unavailable || each.isOutdated))
      failing[each.name] = each.reason;
    if (!each.isWanted || !each.route || !each.route->router.isTls) continue;
    for (const labels::Condition& condition : each.route->router.any) {
      const auto order = orders.orders().find(exactHost(condition));
      if (order != orders.orders().end() && !order->second.reason.empty() &&
          !balancer.done().certificates.has(order->first))
        failing.try_emplace(each.name,
                            "it has no certificate for " + order->first +
                                ", because the order has failed; see \"docker drover cert ls\"");
    }
  }
  return failing;
}

std::map<std::string, int64_t> Module::certificateEnds() const {
  std::map<std::string, int64_t> ends;
  for (const Certificate& each : balancer.done().certificates.all) {
    if (balancer.isExpiring(each)) ends[each.name] = each.until;
  }
  return ends;
}

}  // namespace ingress
