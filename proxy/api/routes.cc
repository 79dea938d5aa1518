#include "proxy/api/routes.h"

#include "base/url.h"
#include "docker/heads.h"
#include "proxy/api/protection_guard.h"
#include "proxy/api/ui_calls.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

// ---- handlers

template <class T>
T& classOf(base::Task<> (T::*)(Exchange&, RouteMatch));

template <auto method>
base::Task<> to(const Handlers& handlers, Exchange& exchange, RouteMatch match) {
  using Class = decltype(classOf(method));
  return (std::get<Class>(handlers.all).*method)(exchange, match);
}

// This host's engine, be it in a cluster or not.
constexpr Handler passOn = to<&LocalApi::passThrough>;
constexpr Answers engine{passOn, passOn, passOn};
template <auto method>
constexpr Answers everywhere{to<method>, to<method>, to<method>};
// What our engine refuses for the version of its API no other node is asked for.
template <auto method>
base::Task<> unlessForeign(const Handlers& handlers, Exchange& exchange, RouteMatch match) {
  bool isForeign = std::get<LocalApi&>(handlers.all).isForeign(match.version);
  return isForeign ? passOn(handlers, exchange, match) : to<method>(handlers, exchange, match);
}
// A client in a cluster is answered by the one, of a host in none by the other, a node by the last.
template <auto cluster, auto host = &LocalApi::passThrough, auto node = host>
constexpr Answers inCluster{unlessForeign<cluster>, to<host>, to<node>};
// Who is at the peers' port.
template <auto method>
constexpr Answers atPeersPort{passOn, passOn, to<method>};

constexpr Answers whoami{to<&AccessControl::whoami>, to<&AccessControl::whoami>, passOn};
constexpr Answers uiFile{serveUiFile, serveUiFile, passOn};
constexpr Answers webSocket{serveWebSocket, serveWebSocket, passOn};

using When = SwarmApi::When;
template <SwarmApi::Action action, When when>
base::Task<> toSwarm(const Handlers& handlers, Exchange& exchange, RouteMatch match) {
  return std::get<SwarmApi&>(handlers.all).answer(exchange, match, when, action);
}
template <SwarmApi::Action action, When when = When::shown>
constexpr Answers swarm{toSwarm<action, when>, toSwarm<action, when>, passOn};
// What is there in an active swarm alone.
template <auto method>
base::Task<> ifShown(const Handlers& handlers, Exchange& exchange, RouteMatch match) {
  bool isShown = std::get<SwarmApi&>(handlers.all).isShown();
  return (isShown ? unlessForeign<method> : passOn)(handlers, exchange, match);
}
template <auto method>
constexpr Answers inSwarm{ifShown<method>, passOn, passOn};

base::Task<> toModule(const Handlers& handlers, Exchange& exchange, RouteMatch match) {
  const catalog::ApiRoute& route = *match.route().registered;
  catalog::ApiRequest request{exchange.principal,
                              base::decodePath(match.object).value_or(std::string(match.object)),
                              docker::parseQuery(match.query), "", liftsProtection(exchange)};
  request.client = exchange.caller.address;
  request.credentialExpires = exchange.caller.credential.expires;
  if (route.maxBody > 0) request.body = co_await readBody(exchange, route.maxBody);
  std::string body;
  std::exception_ptr failure;
  try {
    body = co_await route.handler(request);
  } catch (...) {
    failure = std::current_exception();
  }
  catalog::ApiExtras& extras = request.extras;
  exchange.audited.merge(extras.audited);
  if (failure) std::rethrow_exception(failure);
  if (body.empty() && route.responseMedia.empty()) {
    co_await sendBare(exchange, 204);
    co_return;
  }
  const int status = extras.status != 0 ? extras.status : route.status;
  if (!route.isForNodes) extras.headers += std::get<LocalApi&>(handlers.all).commonHeaders();
  std::string head = docker::jsonHead(status, extras.headers);
  constexpr std::string_view json = "application/json";
  if (!route.responseMedia.empty()) head.replace(head.find(json), json.size(), route.responseMedia);
  co_await sendAnswer(exchange, status, head, body);
}

base::Task<> toModuleUnlessForeign(const Handlers& handlers, Exchange& exchange, RouteMatch match) {
  bool isForeign = std::get<LocalApi&>(handlers.all).isForeign(match.version);
  return (isForeign ? passOn : toModule)(handlers, exchange, match);
}

base::Task<> needsCluster(const Handlers&, Exchange&, RouteMatch) {
  throw base::ApiError(
      503, "this host is locked or not in a cluster; run \"docker swarm init\" to create one");
}

// ---- what a request does beside

constexpr RouteTraits stream{.flow = Flow::stream};
constexpr RouteTraits hijack{.flow = Flow::hijack};
constexpr RouteTraits createsContainer{.effect = docker::Effect::create};
constexpr RouteTraits changesContainer{.effect = docker::Effect::container};
constexpr RouteTraits stopsContainer{.effect = docker::Effect::stop};
constexpr RouteTraits changesContainers{.effect = docker::Effect::containers};
constexpr RouteTraits takesQuery{.parameters = Parameters::query};
constexpr RouteTraits takesForm{.parameters = Parameters::form};
constexpr RouteTraits forClients{.access = Access::clients};
constexpr RouteTraits forHost{.access = Access::host};
constexpr RouteTraits byAnyNode{.reach = Reach::cluster};
constexpr RouteTraits byAnyNodeForAdmins{.reach = Reach::clusterForAdmins};
constexpr RouteTraits forStrangers{.access = Access::strangers};

constexpr Route table[] = {
    // The engine as a whole
    {"GET", "/_ping", "system.read", inCluster<&SystemCalls::ping, &LocalApi::ping>},
    {"HEAD", "/_ping", "system.read", inCluster<&SystemCalls::ping, &LocalApi::ping>},
    {"GET", "/version", "system.read", inCluster<&SystemCalls::version, &LocalApi::version>},
    {"GET", "/info", "system.read",
     inCluster<&SystemCalls::info, &SwarmApi::hostInfo, &LocalApi::passThrough>},
    {"GET", "/events", "system.events", inCluster<&SystemCalls::events, &SystemCalls::hostEvents>,
     stream},
    {"GET", "/system/df", "system.read", inCluster<&SystemCalls::diskUsage>},
    {"POST", "/auth", "registry.login", engine},
    {"POST", "/session", "image.build", inCluster<&BuildCalls::buildHere>, hijack | forClients},
    {"POST", "/grpc", "image.build", inCluster<&BuildCalls::buildHere>, hijack | forClients},

    // Containers
    {"GET", "/containers/json", "container.read",
     inCluster<&ContainerListCalls::answer, &LocalApi::containerList>},
    {"POST", "/containers/create", "container.create",
     inCluster<&CreateCalls::create, &CreateCalls::createOnHost, &CreateCalls::createHere>,
     createsContainer | takesQuery},
    {"POST", "/containers/prune", "container.prune", inCluster<&PruneCalls::containers>,
     changesContainers | takesForm},
    {"GET", "/containers/{id}/json", "container.read", inCluster<&ContainerCalls::inspect>},
    {"GET", "/containers/{id}/top", "container.top", inCluster<&ObjectCalls::container>},
    {"GET", "/containers/{id}/logs", "container.logs", inCluster<&ObjectCalls::container>, stream},
    {"GET", "/containers/{id}/changes", "container.changes", inCluster<&ObjectCalls::container>},
    {"GET", "/containers/{id}/export", "container.export", inCluster<&ObjectCalls::container>},
    {"GET", "/containers/{id}/stats", "container.read", inCluster<&ObjectCalls::container>, stream},
    {"POST", "/containers/{id}/resize", "container.resize", inCluster<&ObjectCalls::container>,
     takesForm},
    {"POST", "/containers/{id}/start", "container.start", inCluster<&GlobalCalls::change>,
     changesContainer | takesForm},
    {"POST", "/containers/{id}/stop", "container.stop", inCluster<&GlobalCalls::change>,
     stopsContainer | takesForm},
    {"POST", "/containers/{id}/restart", "container.restart", inCluster<&GlobalCalls::change>,
     stopsContainer | takesForm},
    {"POST", "/containers/{id}/kill", "container.kill", inCluster<&GlobalCalls::change>,
     stopsContainer | takesForm},
    {"POST", "/containers/{id}/update", "container.update", inCluster<&GlobalCalls::change>,
     changesContainer},
    {"POST", "/containers/{id}/rename", "container.rename", inCluster<&RenameCalls::rename>,
     changesContainers | takesForm},
    {"POST", "/containers/{id}/pause", "container.pause", inCluster<&GlobalCalls::change>,
     changesContainer | takesForm},
    {"POST", "/containers/{id}/unpause", "container.pause", inCluster<&GlobalCalls::change>,
     changesContainer | takesForm},
    {"POST", "/containers/{id}/attach", "container.attach", inCluster<&ObjectCalls::container>,
     hijack | takesForm},
    {"GET", "/containers/{id}/attach/ws", "container.attach", inCluster<&ObjectCalls::container>,
     hijack},
    {"POST", "/containers/{id}/wait", "container.read", inCluster<&ObjectCalls::container>,
     stream | changesContainer | takesForm},
    {"DELETE", "/containers/{id}", "container.remove", inCluster<&ContainerCalls::remove>,
     stopsContainer},
    {"HEAD", "/containers/{id}/archive", "container.download", inCluster<&ObjectCalls::container>},
    {"GET", "/containers/{id}/archive", "container.download", inCluster<&ObjectCalls::container>},
    {"PUT", "/containers/{id}/archive", "container.upload", inCluster<&ContainerCalls::upload>},
    {"POST", "/containers/{id}/copy", "container.copy", inCluster<&ObjectCalls::container>},
    {"GET", "/containers/{id}/checkpoints", "checkpoint.read", inCluster<&ObjectCalls::container>},
    {"POST", "/containers/{id}/checkpoints", "container.checkpoint",
     inCluster<&ObjectCalls::container>, changesContainer},
    {"DELETE", "/containers/{id}/checkpoints/{checkpoint}", "container.checkpoint",
     inCluster<&ObjectCalls::container>},

    // Exec
    {"POST", "/containers/{id}/exec", "container.exec", inCluster<&ObjectCalls::createExec>},
    {"POST", "/exec/{id}/start", "container.exec", inCluster<&ObjectCalls::exec>, hijack},
    {"POST", "/exec/{id}/resize", "container.resize", inCluster<&ObjectCalls::exec>},
    {"GET", "/exec/{id}/json", "exec.read", inCluster<&ObjectCalls::exec>},

    // Images. A list of containers shows an image's name, so what moves names changes lists.
    {"GET", "/images/json", "image.read", inCluster<&ImageCalls::list>},
    {"GET", "/images/search", "registry.read", engine},
    {"GET", "/images/get", "image.save", inCluster<&ImageCalls::save>},
    {"GET", "/images/{name...}/get", "image.save", inCluster<&ImageCalls::save>},
    {"GET", "/images/{name...}/history", "image.read", inCluster<&ObjectCalls::image>},
    {"GET", "/images/{name...}/json", "image.read",
     inCluster<&ImageCalls::inspect, &ImageCalls::inspectHere, &LocalApi::passThrough>},
    {"GET", "/images/{name...}/attestations", "image.read", inCluster<&ObjectCalls::image>},
    {"POST", "/images/create", "image.pull", inCluster<&ImageCalls::pull>,
     changesContainers | takesForm},
    {"POST", "/images/load", "image.load", inCluster<&ImageCalls::load>, changesContainers},
    {"POST", "/images/prune", "image.prune", inCluster<&PruneCalls::images>,
     changesContainers | takesForm},
    {"POST", "/images/{name...}/push", "image.push", inCluster<&ImageCalls::push>, takesForm},
    {"POST", "/images/{name...}/tag", "image.tag", inCluster<&ImageCalls::tag>,
     changesContainers | takesForm},
    {"DELETE", "/images/{name...}", "image.remove", inCluster<&ImageCalls::remove>,
     changesContainers},
    {"POST", "/commit", "container.commit", inCluster<&ContainerCalls::commit>,
     changesContainers | takesQuery},
    {"POST", "/build", "image.build",
     inCluster<&BuildCalls::build, &LocalApi::passThrough, &BuildCalls::buildHere>,
     changesContainers | takesForm},
    {"POST", "/build/prune", "image.prune", inCluster<&SystemCalls::pruneBuilds>, takesForm},
    {"POST", "/build/cancel", "image.build", engine},
    {"GET", "/distribution/{name...}/json", "registry.read", inCluster<&ImageCalls::distribution>},

    // Networks
    {"GET", "/networks", "network.read", inCluster<&NetworkCalls::list>},
    {"POST", "/networks/create", "network.create", inCluster<&NetworkCalls::create>},
    {"POST", "/networks/prune", "network.prune", inCluster<&NetworkCalls::prune>, takesForm},
    {"GET", "/networks/{id}", "network.read", inCluster<&NetworkCalls::inspect>},
    {"DELETE", "/networks/{id}", "network.remove", inCluster<&NetworkCalls::remove>},
    {"POST", "/networks/{id}/connect", "network.connect",
     inCluster<&NetworkCalls::join, &LocalApi::passThrough, &NetworkCalls::joinHere>,
     changesContainers},
    {"POST", "/networks/{id}/disconnect", "network.disconnect",
     inCluster<&NetworkCalls::join, &LocalApi::passThrough, &NetworkCalls::joinHere>,
     changesContainers},

    // Volumes
    {"GET", "/volumes", "volume.read", inCluster<&VolumeCalls::list>},
    {"POST", "/volumes/create", "volume.create", inCluster<&VolumeCalls::create>},
    {"POST", "/volumes/prune", "volume.prune", inCluster<&PruneCalls::volumes>, takesForm},
    {"GET", "/volumes/{name}", "volume.read", inCluster<&VolumeCalls::inspect>},
    {"PUT", "/volumes/{name}", "volume.configure", inCluster<&VolumeCalls::change>},
    {"DELETE", "/volumes/{name}", "volume.remove", inCluster<&VolumeCalls::change>},

    // Plugins
    {"GET", "/plugins", "plugin.read", engine},
    {"GET", "/plugins/privileges", "plugin.read", engine},
    {"POST", "/plugins/pull", "plugin.install", engine},
    {"POST", "/plugins/create", "plugin.install", engine},
    {"GET", "/plugins/{name...}/json", "plugin.read", engine},
    {"POST", "/plugins/{name...}/enable", "plugin.update", engine},
    {"POST", "/plugins/{name...}/disable", "plugin.update", engine},
    {"POST", "/plugins/{name...}/upgrade", "plugin.install", engine},
    {"POST", "/plugins/{name...}/push", "plugin.push", engine},
    {"POST", "/plugins/{name...}/set", "plugin.update", engine},
    {"DELETE", "/plugins/{name...}", "plugin.remove", engine},

    // The cluster; Docker's swarm mode as droverd understands it
    {"POST", "/containers/{id}/clone", "container.create", inCluster<&BalanceCalls::clone>,
     forClients},
    {"POST", "/drover/placement", "container.place", inCluster<&CreateCalls::explain>, forClients},
    {"POST", "/drover/rebalance", "cluster.rebalance", inCluster<&SystemCalls::rebalance>,
     forClients},
    {"GET", "/drover/why", "cluster.diagnose", inCluster<&WhyCalls::explain>, forClients},
    {"GET", "/drover/logs", "container.logs", inCluster<&LogCalls::logs>, stream | forClients},
    {"DELETE", "/drover/volumes/{name}/snapshots/{snapshot}", "volume.forget",
     inCluster<&SnapshotCalls::forget>, forClients},
    {"GET", "/drover/volumes/{name}/snapshots/{snapshot}/archive", "volume.export",
     inCluster<&SnapshotCalls::archive>, forClients},
    {"GET", "/swarm", "cluster.read", swarm<&SwarmApi::inspect>, forClients | byAnyNode},
    {"POST", "/swarm/init", "cluster.init", swarm<&SwarmApi::init, When::always>,
     forClients | byAnyNode},
    {"POST", "/swarm/join", "cluster.join", swarm<&SwarmApi::join, When::always>,
     forClients | byAnyNode},
    {"POST", "/swarm/leave", "cluster.leave", swarm<&SwarmApi::leave, When::member>,
     forClients | byAnyNode},
    {"POST", "/swarm/update", "cluster.update", swarm<&SwarmApi::update>, forClients | byAnyNode},
    {"GET", "/swarm/unlockkey", "cluster.secrets", swarm<&SwarmApi::unlockKey>,
     forClients | byAnyNode},
    {"POST", "/swarm/unlock", "cluster.unlock", swarm<&SwarmApi::unlock>, forClients | byAnyNode},
    {"GET", "/nodes", "node.read", swarm<&SwarmApi::nodeList>, forClients | byAnyNodeForAdmins},
    {"GET", "/nodes/{id}", "node.read", swarm<&SwarmApi::inspectNode>,
     forClients | byAnyNodeForAdmins},
    {"DELETE", "/nodes/{id}", "node.remove", swarm<&SwarmApi::removeNode>,
     forClients | byAnyNodeForAdmins},
    {"POST", "/nodes/{id}/update", "node.update", swarm<&SwarmApi::updateNode>,
     forClients | byAnyNodeForAdmins},
    {"GET", "/services", "service.read", inSwarm<&ServiceCalls::list>, forClients},
    {"POST", "/services/create", "service.create", inSwarm<&ServiceCalls::create>, forClients},
    {"GET", "/services/{id}", "service.read", inSwarm<&ServiceCalls::inspect>, forClients},
    {"DELETE", "/services/{id}", "service.remove", inSwarm<&ServiceCalls::remove>, forClients},
    {"POST", "/services/{id}/update", "service.update", inSwarm<&ServiceCalls::update>, forClients},
    {"POST", "/services/{id}/clone", "service.create", inSwarm<&ServiceCalls::clone>, forClients},
    {"GET", "/services/{id}/logs", "service.logs", inSwarm<&ServiceCalls::logs>,
     stream | forClients},
    {"GET", "/tasks", "service.read", inSwarm<&ServiceCalls::taskList>, forClients},
    {"GET", "/tasks/{id}", "service.read", inSwarm<&ServiceCalls::inspectTask>, forClients},
    {"GET", "/tasks/{id}/logs", "service.logs", inSwarm<&ServiceCalls::taskLogs>,
     stream | forClients},
    {"GET", "/secrets", "secret.read", inSwarm<&DataCalls::list>, forClients},
    {"POST", "/secrets/create", "secret.create", inSwarm<&DataCalls::create>, forClients},
    {"GET", "/secrets/{id}", "secret.read", inSwarm<&DataCalls::inspect>, forClients},
    {"DELETE", "/secrets/{id}", "secret.remove", inSwarm<&DataCalls::remove>, forClients},
    {"POST", "/secrets/{id}/update", "secret.update", inSwarm<&DataCalls::update>, forClients},
    {"GET", "/configs", "config.read", inSwarm<&DataCalls::list>, forClients},
    {"POST", "/configs/create", "config.create", inSwarm<&DataCalls::create>, forClients},
    {"GET", "/configs/{id}", "config.read", inSwarm<&DataCalls::inspect>, forClients},
    {"DELETE", "/configs/{id}", "config.remove", inSwarm<&DataCalls::remove>, forClients},
    {"POST", "/configs/{id}/update", "config.update", inSwarm<&DataCalls::update>, forClients},

    {"GET", "/drover/access/whoami", "self.read", whoami, forClients | byAnyNode},

    // For browsers
    {"GET", "/drover/ui", "ui.read", uiFile, forClients | byAnyNode},
    {"GET", "/drover/ui/", "ui.read", uiFile, forClients | byAnyNode},
    {"GET", "/drover/ui/{path...}", "ui.read", uiFile, forClients | byAnyNode},
    {"GET", "/drover/ws/{path...}", "stream.open", webSocket, hijack | forClients | byAnyNode},

    // For `droverd client-cert`
    {"POST", "/drover/v1/client-certificate", "client-certificate.create",
     everywhere<&ClientCertificates::handle>, forHost | byAnyNode},

    // For hosts that join
    {"GET", "/drover/v1/cluster", "peer.join", atPeersPort<&PeerApi::describe>, forStrangers},
    {"POST", "/drover/v1/join", "peer.join", atPeersPort<&PeerApi::admit>, forStrangers},
    {"GET", "/drover/v1/join-tokens/{id}", "peer.join", atPeersPort<&PeerApi::checkJoinToken>,
     forStrangers},

    // Anything else is the engine's to understand
    {"", "other", "engine.uninspected", engine, forClients},
};

}  // namespace

std::span<const Route> routes() {
  return table;
}

std::vector<Route> routesWith(const catalog::ApiRoutes& registered) {
  std::vector<Route> all(std::begin(table), std::end(table) - 1);
  for (const catalog::ApiRoute& each : registered.all()) {
    Answers answers{toModuleUnlessForeign, passOn, passOn};
    if (each.isClusterWide) answers.host = needsCluster;
    if (!each.needsCluster) answers = {toModule, toModule, passOn};
    if (each.isForNodes) answers = {passOn, passOn, toModule};
    RouteTraits traits = each.isForNodes ? RouteTraits() : forClients;
    if (each.isClusterWide) traits.reach = Reach::cluster;
    all.emplace_back(each.method, each.pattern, each.action, answers, traits).registered = &each;
  }
  all.push_back(routes().back());
  return all;
}

}  // namespace proxy
