#include "operations/diagnosis/doctor.h"

#include <algorithm>

#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/leadership.h"
#include "cluster/catalog/locator.h"
#include "operations/diagnosis/parallel.h"

namespace diagnosis {
namespace {

constexpr base::milliseconds pathTimeout(1'500), nodeReportTimeout(5'000);

}  // namespace

base::Task<api::DoctorReport> Doctor::report(std::string only, bool startsContainers) {
  const cluster::Agent& agent = parts_.agent;
  const std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  const std::optional<cluster::Node> wanted = catalog::nodeCalled(parts_.nodes, only);
  if (!only.empty() && !wanted) throw base::ApiError(404, "node " + only + " not found");
  std::vector<MemberFacts> members(nodes.size());
  std::vector<Findings> reported(nodes.size());
  Parallel collecting;
  for (size_t i = 0; i < nodes.size(); i++) {
    members[i].name = nodes[i].self ? parts_.node.name : nodes[i].name;
    members[i].isUp = nodes[i].up;
    if (!wanted || wanted->id == nodes[i].id)
      collecting.scope.spawn(collect(nodes[i], members[i], reported[i]));
  }
  co_await collecting.wait();

  Findings all;
  for (size_t i = 0; i < nodes.size(); i++) {
    for (Finding& each : reported[i]) each.node = members[i].name;
    append(all, std::move(reported[i]));
  }
  // Not beside the other checks, because on a slow host these containers would delay the engine.
  if (startsContainers) {
    Findings traffic = co_await parts_.traffic.check(wanted);
    append(all, std::move(traffic));
  }
  if (!agent.clustered()) {
    all.push_back(warning("cluster", "this host is not in a cluster",
                          "run \"docker swarm init\" or \"docker swarm join\""));
    co_return reportOf(all, members, "");
  }
  if (!parts_.nodes.clustered()) {
    all.push_back(
        failure("environment", cluster::whyOutside(agent), "see \"docker drover env ls\""));
    co_return reportOf(all, members, "");
  }
  std::string leader = catalog::leaderOf(parts_.nodes)->name;
  for (const cluster::NodeView& view : parts_.nodes.nodeViews()) {
    const auto node = std::ranges::find(nodes, view.id, &cluster::Node::id);
    if (node == nodes.end()) continue;
    members[static_cast<size_t>(node - nodes.begin())].version = view.record.droverVersion;
    if (node->up && node->id == parts_.services.driver()) leader = node->name;
  }
  std::vector<bool> othersUp;
  for (const cluster::Node& node : agent.nodes()) {
    if (!std::ranges::contains(nodes, node.id, &cluster::Node::id)) othersUp.push_back(node.up);
  }
  append(all, checkCluster(members, pinnedServices(), othersUp));
  append(all, parts_.moduleFindings());
  co_return reportOf(all, members, leader);
}

base::Task<> Doctor::collect(cluster::Node node, MemberFacts& member, Findings& found) {
  if (!node.up) {
    found.push_back(failure(
        "node", "the node is down",
        "start the host and droverd, or run \"docker node rm " + node.name +
            "\"; if it has a new address, run \"docker drover node set-address --peer ADDRESS\""));
    co_return;
  }
  catalog::NodeReply reply;
  const auto sent = static_cast<uint64_t>(base::unixTime<base::milliseconds>());
  if (node.self) {
    reply.body = co_await nodeReport();
  } else {
    base::HttpCall call = base::httpGet("/drover/v1/doctor", nodeReportTimeout, catalog::maxAnswer);
    call.isProbe = true;  // a node whose engine hangs still reports
    co_await catalog::receive(reply, node.http->call(std::move(call)));
  }
  const auto received = static_cast<uint64_t>(base::unixTime<base::milliseconds>());
  if (!node.self && !reply.done) {
    found.push_back(failure("node", "the node sent no report: " + reply.why(),
                            "run \"droverd doctor\" on that host"));
  } else {
    const rapidjson::Document json = base::parseJson(reply.body);
    found = readFindings(json, "Checks");
    member.settings = base::textMap(json, "Settings");
    // The formula of NTP (RFC 5905, section 8), which cancels the time that the checks took.
    const uint64_t twice =
        base::number(json, "Started") + base::number(json, "Finished") - sent - received;
    member.clockOffset = base::milliseconds(static_cast<int64_t>(twice) / 2);
  }
}

base::Task<std::string> Doctor::nodeReport() {
  const auto started = static_cast<uint64_t>(base::unixTime<base::milliseconds>());
  Findings found, paths;
  Parallel checking;
  checking.scope.spawn(checkThisHost(found));
  if (parts_.nodes.clustered()) checking.scope.spawn(checkPaths(paths));
  co_await checking.wait();
  if (parts_.nodes.clustered()) append(found, checkDataPlane());
  append(found, std::move(paths));
  append(found, parts_.nodeFindings());
  base::JsonWriter json;
  json.object().raw("Checks", base::encodeJson(shownFindings(found)));
  json.members("Settings", parts_.settings);
  co_return json.member("Started", started)
      .member("Finished", base::unixTime<base::milliseconds>())
      .endObject()
      .text();
}

base::Task<> Doctor::checkThisHost(Findings& found) {
  const HostFacts facts =
      co_await measureHost(parts_.engine, parts_.node.stateDir, parts_.settings);
  found = checkHost(facts, parts_.settings);
}

Findings Doctor::checkDataPlane() const {
  const ingress::HaproxyDone& balancer = parts_.balancer.done();
  std::map<std::string, int64_t> ends;
  for (const ingress::Certificate& each : balancer.certificates.all) {
    if (parts_.balancer.isExpiring(each)) ends[each.name] = each.until;
  }
  const cluster::Validity own = cluster::validityOf(parts_.agent.clientTrust()->certificate);
  Findings found = checkCertificates(own.until.time_since_epoch().count(), ends, base::unixTime());
  if (const std::string error = parts_.agent.error(); !error.empty())
    found.push_back(failure("node", error, "correct the cause that the message names"));
  if (parts_.dataPath.meshPort() == 0) return found;

  std::vector<std::pair<overlay::Subnet, std::string>> subnets;
  for (const auto& [id, network] : parts_.networks.all()) {
    for (const overlay::Pool& pool : network.pools) subnets.emplace_back(pool.subnet, network.name);
  }
  const std::optional<overlay::Address> address = overlay::Address::parse(
      catalog::nodeCalled(parts_.agent, parts_.agent.self().text())->address);
  if (address)
    append(found,
           checkSubnets(subnets, overlay::foreignRoutes(parts_.kernel.describe(*address).routes,
                                                        parts_.networks)));

  const uint32_t path = parts_.dataPath.pathMtu();
  for (const auto& [id, network] : parts_.networks.all()) {
    if (overlay::meshMtu(path, false) < overlay::leastMtuOfV6 &&
        network.mtu > std::max(overlay::containerMtu(path, network.encrypted, false),
                               network.pool(128) ? overlay::leastMtuOfV6 : 0))
      found.push_back(warning("mtu",
                              "network " + network.name +
                                  " was created for larger packets than the MTU of " +
                                  std::to_string(path) + " between the nodes allows",
                              "recreate the network"));
  }

  const std::string readLog = "read \"journalctl -u droverd\" on that host";
  if (!parts_.dataPath.fault().empty())
    found.push_back(
        failure("overlay", "cannot configure the kernel: " + parts_.dataPath.fault(), readLog));
  if (parts_.dataPath.hasLostEngineRules())
    found.push_back(failure(
        "firewall",
        "another program has deleted Docker Engine's firewall rules, so containers cannot reach "
        "other machines",
        "run \"systemctl restart docker\", and remove \"flush ruleset\" from /etc/nftables.conf"));
  std::set<std::string> taken;  // once for both address families
  for (const ingress::Port& each : parts_.ports.taken())
    taken.insert(std::to_string(each.number) + "/" + each.protocol);
  for (const std::string& each : taken)
    found.push_back(warning(
        "published-ports",
        "another program listens on " + each + ", so this node does not serve the published port",
        "find it with \"ss -lntup\", and stop it or move it to 127.0.0.1; docker-proxy stands for "
        "a container that publishes the port on one address"));
  if (!balancer.fault.empty())
    found.push_back(
        failure("load-balancer", "cannot configure HAProxy: " + balancer.fault, readLog));
  for (uint16_t port : balancer.taken)
    found.push_back(warning("load-balancer",
                            "another program listens on port " + std::to_string(port),
                            "stop that program, or change the setting lb_entrypoints"));
  return found;
}

base::Task<> Doctor::checkPaths(Findings& found) {
  std::map<cluster::NodeId, PeerFacts> peers;
  for (const cluster::NodeView& view : parts_.nodes.nodeViews()) {
    if (view.self || view.status == cluster::Status::left) continue;
    PeerFacts& peer = peers[view.id];
    peer.name = view.name;
    peer.address = view.api.host();
    peer.apiPort = view.api.port;
    peer.mesh = parts_.dataPath.wayTo(view.id);
  }
  {
    base::Scope probing([](std::exception_ptr) {});
    for (const cluster::Node& node : parts_.nodes.nodes()) {
      // A node that is down has one finding of its own, and not one for each path to it.
      if (!node.up) peers.erase(node.id);
      if (!peers.contains(node.id)) continue;
      probing.spawn(connectTo(node, peers[node.id]));
      probing.spawn(gossipWith(node.id, peers[node.id]));
    }
    const base::Time deadline = parts_.loop.now() + pathTimeout + parts_.agent.extraTime();
    while (!probing.empty() && parts_.loop.now() < deadline)
      co_await base::sleepFor(parts_.loop, base::milliseconds(5));
  }
  std::vector<PeerFacts> all;
  all.reserve(peers.size());
  for (auto& [id, peer] : peers) all.push_back(std::move(peer));
  found = checkPeers(
      all, {parts_.node.gossipPort, parts_.dataPath.meshPort(), parts_.dataPath.loweredMtu()});
}

// An established connection passes a stateful firewall that rejects new ones, so this opens one.
base::Task<> Doctor::connectTo(cluster::Node node, PeerFacts& peer) {
  try {
    std::unique_ptr<base::HttpConnection> connection = co_await node.http->connect(true, true);
    node.http->giveBack(std::move(connection));
    peer.connectError.clear();
  } catch (const base::Unreachable& error) {
    // The finding already names the node, so only the cause is kept.
    const std::string_view text = error.what();
    const size_t end = text.find("): ");
    peer.connectError = end == text.npos ? text : text.substr(end + 3);
  }
}

base::Task<> Doctor::gossipWith(cluster::NodeId node, PeerFacts& peer) {
  while (!peer.respondsToGossip)
    peer.respondsToGossip = co_await parts_.agent.respondsToDatagram(node);
}

std::vector<std::string> Doctor::pinnedServices() const {
  std::vector<std::string> names;
  for (const auto& [id, service] : parts_.services.services()) {
    if (service.asked.replicas == 1 && parts_.volumeHomes.staysWithData(service) &&
        !parts_.volumeHomes.failsOver(service))
      names.push_back(service.asked.name);
  }
  return names;
}

api::DoctorReport reportOf(const Findings& findings, const std::vector<MemberFacts>& members,
                           const std::string& leader) {
  api::DoctorReport report{
      std::string(nameOf(worstOf(findings))), leader, shownFindings(findings), {}};
  for (const MemberFacts& each : members)
    report.nodes.push_back(
        {each.name, each.isUp, each.version, {each.settings.begin(), each.settings.end()}});
  return report;
}

}  // namespace diagnosis
