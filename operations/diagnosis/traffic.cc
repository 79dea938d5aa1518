#include "operations/diagnosis/traffic.h"

#include <algorithm>
#include <random>

#include "base/fault.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "operations/diagnosis/parallel.h"
#include "overlay/model/network_request.h"

namespace diagnosis {
namespace {

constexpr base::milliseconds stepTimeout(60'000);
// Longer than a check can take.
constexpr std::chrono::minutes leftOverAfter(5);
// Two nodes publish a port, so that each node finds one on another node.
constexpr size_t publishers = 2;

Finding notTested(const std::string& why, const std::string& remedy) {
  return warning("containers", "container traffic was not tested: " + why, remedy);
}

base::JsonWriter& requestFor(base::JsonWriter& json, const std::string& network) {
  return json.object().member("network", network);
}

}  // namespace

Traffic::Traffic(catalog::Context& context, overlay::Module& overlay)
    : context_(context),
      overlay_(overlay),
      containers_(context, overlay),
      runs_(base::tellFaults(context.log, "doctor")) {
  context.routes.addForNodes("POST", "/drover/v1/doctor/{step}", [this](const auto& request) {
    return containers_.handle(request.object, request.body);
  });
}

base::Task<Findings> Traffic::check(std::optional<cluster::Node> only) {
  if (!overlay_.isOn || !context_.nodes.clustered() || (only && !only->up)) co_return Findings();
  if (!context_.leadership.hasQuorum())
    co_return Findings{notTested("the cluster has no quorum", "restore the nodes that are down")};
  const auto state = std::make_shared<Run>();  // shared with the task, which can outlive this one
  if (only) state->participants.push_back({*only});
  for (const cluster::Node& each : context_.nodes.nodes()) {
    const bool isNeeded =
        !only || (each.id != only->id && state->participants.size() <= publishers);
    if (each.up && isNeeded) state->participants.push_back({each, !only});
  }
  const auto plain = std::make_shared<Run>();
  plain->participants = state->participants;
  plain->isUnencrypted = true;
  const bool testsPlain = state->participants.size() > 1 && hasNetworkBesideMesh();
  runs_.spawn(run(state));
  if (testsPlain) runs_.spawn(run(plain));
  Findings all = co_await findingsOf(state);
  if (!testsPlain) co_return all;
  const Findings unencrypted = co_await findingsOf(plain);
  co_return withUnencrypted(std::move(all), unencrypted, overlay_.settings.vxlanPort + 1);
}

// Such a network's traffic has a port of its own, and does not roam as WireGuard's does.
bool Traffic::hasNetworkBesideMesh() const {
  return overlay_.settings.networkEncryption &&
         std::ranges::any_of(overlay_.networks.all(), [](const auto& each) {
           return !each.second.encrypted && !each.second.name.starts_with(probePrefix);
         });
}

base::Task<Findings> Traffic::findingsOf(std::shared_ptr<Run> state) {
  while (!state->isDone) co_await state->done.wait();
  Findings all = state->found;
  for (Participant& each : state->participants) {
    for (Finding& finding : each.found) finding.node = each.node.name;
    if (each.isTested) append(all, each.found);
  }
  co_return all;
}

base::Task<> Traffic::run(std::shared_ptr<Run> state) {
  base::JsonWriter json;
  json.object().member("Name", std::string(probePrefix) + catalog::randomId().substr(0, 8));
  if (state->isUnencrypted) json.object("Options").member("encrypted", "false").endObject();
  json.member("Driver", "overlay").member("Attachable", true).endObject();
  try {
    overlay::Network asked = overlay::askedNetwork(json.text()).value_or(overlay::Network());
    const overlay::NetworkService::Created created =
        co_await overlay_.service.create(std::move(asked));
    created.refusal.throwIfFailed();
    co_await runOn(created.id, state->participants, !state->isUnencrypted);
    std::vector<cluster::Node> nodes;
    nodes.reserve(state->participants.size());
    for (const Participant& each : state->participants) nodes.push_back(each.node);
    const base::Status removed =
        co_await base::statusOf(removeNetwork(created.id, std::move(nodes)));
    if (!removed.ok())
      state->found.push_back(warning("containers",
                                     "cannot remove the test network: " + removed.why(),
                                     "run doctor again in five minutes, which removes it"));
  } catch (const std::exception& error) {
    state->found.push_back(notTested(error.what(), "check that \"docker network create\" works"));
  }
  state->isDone = true;
  state->done.fire();
  co_await removeLeftovers();
}

base::Task<> Traffic::runOn(std::string network, std::vector<Participant>& participants,
                            bool publishesPorts) {
  Parallel steps;
  const uint16_t port = unusedPort();
  for (size_t i = 0; i < participants.size(); i++) {
    if (publishesPorts && i < publishers && participants.size() > 1)
      participants[i].probe.publishedPort = static_cast<uint16_t>(port + i);
    steps.scope.spawn(start(network, participants[i]));
  }
  co_await steps.wait();
  for (Participant& each : participants) {
    if (each.isTested && !each.probe.address.empty())
      steps.scope.spawn(test(network, each, participants));
  }
  co_await steps.wait();
}

base::Task<> Traffic::start(std::string network, Participant& each) {
  base::JsonWriter json;
  requestFor(json, network).member("port", each.probe.publishedPort).endObject();
  try {
    const std::string response = co_await call(each.node, "start", json.text());
    each.probe.node = each.node.name;
    each.probe.address = base::text(base::parseJson(response), "address");
  } catch (const std::exception& error) {
    each.found.push_back(notTested(error.what(), "check that \"docker run\" works on that node"));
  }
}

base::Task<> Traffic::test(std::string network, Participant& each,
                           const std::vector<Participant>& all) {
  base::JsonWriter json;
  requestFor(json, network).list("probes");
  for (const Participant& other : all) {
    if (&other == &each || other.probe.address.empty()) continue;
    json.object().member("node", other.probe.node).member("address", other.probe.address);
    json.member("port", other.probe.publishedPort).endObject();
  }
  json.endList().endObject();
  try {
    const std::string response = co_await call(each.node, "test", json.text());
    each.found = readFindings(base::parseJson(response), "Checks");
  } catch (const std::exception& error) {
    each.found.push_back(notTested(error.what(), "check that \"docker exec\" works on that node"));
  }
}

// If a container stays, the removal of the network reports it.
base::Task<> Traffic::removeContainer(std::string network, cluster::Node node) {
  base::JsonWriter json;
  requestFor(json, network).endObject();
  try {
    co_await call(std::move(node), "remove", json.text());
  } catch (const std::exception& error) {
    context_.log.debug("cannot remove a test container", {{"reason", error.what()}});
  }
}

base::Task<> Traffic::removeNetwork(std::string network, std::vector<cluster::Node> nodes) {
  Parallel removals;
  for (const cluster::Node& each : nodes) removals.scope.spawn(removeContainer(network, each));
  co_await removals.wait();
  base::Status removed = co_await overlay_.service.remove(network);
  // Otherwise each check would leave a network for as long as one engine is down.
  if (const overlay::Network* left = overlay_.networks.find(network); left && removed.code() >= 500)
    removed = co_await overlay_.service.discard(*left);
  removed.throwIfFailed();
}

// Of a check whose node was stopped.
base::Task<> Traffic::removeLeftovers() {
  const std::string before = base::rfc3339(base::wallTime() - leftOverAfter);
  std::vector<std::string> left;
  for (const auto& [id, network] : overlay_.networks.all()) {
    if (network.name.starts_with(probePrefix) && network.created < before) left.push_back(id);
  }
  for (const std::string& each : left) {
    const base::Status removed =
        co_await base::statusOf(removeNetwork(each, context_.nodes.nodes()));
    if (!removed.ok())
      context_.log.warn("cannot remove an earlier test network", {{"reason", removed.why()}});
  }
}

base::Task<std::string> Traffic::call(cluster::Node node, std::string step, std::string request) {
  if (node.self) co_return co_await containers_.handle(std::move(step), std::move(request));
  const catalog::NodeReply reply =
      co_await catalog::postToPeer(context_.causality, std::move(node), "/drover/v1/doctor/" + step,
                                   std::move(request), stepTimeout);
  if (!reply.done) throw base::ApiError(503, reply.why());
  co_return reply.body;
}

// Returns the first of `publishers` ports that no container has, below those that engines assign.
uint16_t Traffic::unusedPort() const {
  std::set<uint16_t> used;
  for (const cluster::Node& node : context_.nodes.nodes()) {
    for (const auto& [id, entry] : context_.index.of(node.id)) {
      for (const catalog::HostPort& each : entry->second.ports) used.insert(each.port);
    }
  }
  std::random_device random;
  auto port = std::uniform_int_distribution<uint16_t>(20'000, 26'000)(random);
  while (port < 29'000 && (used.contains(port) || used.contains(port + 1))) port++;
  return port;
}

}  // namespace diagnosis
