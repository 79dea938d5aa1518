// node remove.

#include <ostream>

#include "clients/cli/nodes.h"

namespace cli {
namespace {

Words volumesOn(Client& client, const NodeEntry& node) {
  const rapidjson::Document list =
      client.get("/volumes?filters=" + escaped(R"({"node":[")" + node.id + "\"]}"));
  Words names;
  for (const Json& each : base::elements(list, "Volumes")) names.push_back(textOf(each, "Name"));
  return names;
}

struct DrainProgress {
  bool isMoving = false, isAnyStaying = false;
  std::string message;
};

DrainProgress drainProgress(const Json& node) {
  const std::string message = textOf(base::child(node, "Status"), "Message");
  const Json& drain = base::child(base::child(node, "Drover"), "Drain");
  return {base::number(drain, "Moving") > 0, base::number(drain, "Staying") > 0, message};
}

DrainProgress drain(Context& context, const NodeEntry& node) {
  rapidjson::Document current = context.client.get("/nodes/" + node.id);
  current["Spec"]["Availability"] = "drain";
  context.client.post(
      "/nodes/" + node.id + "/update?version=" + textOf(current["Version"], "Index"),
      base::JsonWriter().value(current["Spec"]).text());
  context.err << "Draining " << node.name
              << ". If the removal does not finish, undo this with: docker node update "
              << "--availability active " << node.name << "\n";
  DrainProgress progress;
  waitUntil(context, std::chrono::seconds(numberOption(context, "timeout", 300)), [&] {
    const rapidjson::Document now = context.client.get("/nodes/" + node.id);
    if (textOf(base::child(now, "Spec"), "Availability") != "drain")
      return std::string("the drain is starting");
    progress = drainProgress(now);
    return progress.isMoving ? progress.message : std::string();
  });
  return progress;
}

}  // namespace

int removeNode(Context& context) {
  Client& client = context.client;
  const NodeEntry node = nodeNamed(listNodes(client, context.value("user")), context.operands[0]);
  if (textOf(client.get("/nodes/self"), "ID") == node.id)
    throw std::runtime_error(
        "cannot remove " + node.name +
        ": the Docker context leads to this node; use a context for another node");
  std::optional<SshHost> host;
  if (node.isReady) host.emplace(node.destination);

  const Words volumes = volumesOn(client, node);
  if (!volumes.empty())
    printWarnings(context, {"the cluster will lose these volumes, which stay on the host's disk: " +
                            joined(volumes)});
  confirm(context, "Remove node " + node.name + " from the cluster?");
  if (host) {
    if (const DrainProgress progress = drain(context, node); progress.isAnyStaying) {
      printWarnings(context, {progress.message});
      confirm(context,
              "These containers cannot move, and will no longer be part of the cluster. Continue?");
    }
    context.err << "Leaving the cluster on " << node.name << "\n";
    host->runAsRoot({"docker", "-H", "unix:///run/drover/docker.sock", "swarm", "leave"});
  }
  client.call({"DELETE", "/nodes/" + node.id + "?force=1"});
  context.out << node.name << "\n";
  return exitSuccess;
}

}  // namespace cli
