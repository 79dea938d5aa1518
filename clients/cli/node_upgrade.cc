// node upgrade.

#include <algorithm>
#include <list>
#include <ostream>

#include "clients/api/diagnosis.h"
#include "clients/cli/nodes.h"

namespace cli {
namespace {

constexpr std::chrono::seconds rejoinTimeout(60);

// The node behind the Docker context restarts too, so every look at the cluster reconnects.
std::vector<NodeEntry> currentNodes(Client& client) {
  client.disconnect();
  return listNodes(client);
}

// One or two nodes have no quorum without one of them, so they only need to be up.
void checkQuorumWithout(const NodeEntry& node, const std::vector<NodeEntry>& nodes) {
  Words down;
  for (const NodeEntry& each : nodes) {
    if (!each.isReady && each.id != node.id) down.push_back(each.name);
  }
  if (!down.empty() && nodes.size() - down.size() - 1 <= nodes.size() / 2)
    throw std::runtime_error("cannot upgrade " + node.name +
                             ": the cluster would lose its quorum, because " + joined(down) +
                             " is down; restore or remove it first");
}

// The leader goes last, so that leadership moves once.
std::vector<NodeEntry> upgradeOrder(Context& context) {
  const std::vector<NodeEntry> nodes = listNodes(context.client, context.value("user"));
  std::vector<NodeEntry> chosen = context.operands.empty() ? nodes : std::vector<NodeEntry>();
  for (const std::string& each : context.operands) chosen.push_back(nodeNamed(nodes, each));
  const Response report = context.client.send({"GET", "/drover/doctor"});
  const std::string leader =
      base::decodeJson<api::DoctorReport>(base::parseJson(report.body)).leader;
  std::stable_partition(chosen.begin(), chosen.end(),
                        [&](const NodeEntry& each) { return each.name != leader; });
  return chosen;
}

}  // namespace

int upgradeNodes(Context& context) {
  if (!context.has("package") && !context.has("version"))
    throw UsageError("--package or --version is required");
  const Package package = packageOf(context);
  const std::vector<NodeEntry> order = upgradeOrder(context);
  std::map<std::string, std::string> secrets;
  const std::string unlockKey = textOf(context.client.get("/swarm/unlockkey"), "UnlockKey");
  if (!unlockKey.empty()) secrets["--unlock-key-file"] = unlockKey + "\n";

  // Before any host is changed, every host checks the package, its distance from the installed
  // version, and that the new droverd accepts the host's settings.
  std::list<SshHost> hosts;
  for (const NodeEntry& node : order) {
    hosts.emplace_back(node.destination).upload(package);
    hosts.back().install({"--no-docker", "--dry-run"});
  }
  for (const NodeEntry& node : order) {
    checkQuorumWithout(node, currentNodes(context.client));
    hosts.front().install({"--no-docker"}, secrets);
    hosts.pop_front();
    waitUntil(context, rejoinTimeout, [&] {
      return nodeNamed(currentNodes(context.client), node.id).isReady ? std::string()
                                                                      : node.name + " is not ready";
    });
    context.out << node.name << std::endl;
  }
  return exitSuccess;
}

}  // namespace cli
