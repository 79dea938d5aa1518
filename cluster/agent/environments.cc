#include "cluster/agent/environments.h"

#include <algorithm>

#include "base/json.h"

namespace cluster {

std::map<std::string, std::string> environmentNames(const ObjectService& objects) {
  const std::string first(defaultEnvironment);
  std::map<std::string, std::string> names{{first, first}};
  objects.eachObject(environmentObjects, [&](const std::string& key, const ObjectVersion& stored) {
    std::string id = key.substr(environmentObjects.size());
    std::string name(base::text(base::parseJson(stored.value), "Name"));
    const bool isId = !id.empty() && id.size() <= maxEnvironmentId && !id.contains('/');
    if (isId && !name.empty() && name != first && name != betweenEnvironments)
      names.emplace(std::move(id), std::move(name));
  });
  return names;
}

std::string environmentIdOf(const ObjectService& objects, std::string_view name) {
  if (name == defaultEnvironment) return std::string(name);
  for (const auto& [id, each] : environmentNames(objects)) {
    if (each == name) return id;
  }
  return {};
}

bool usesAccessControl(const ObjectService& objects) {
  bool hasAny = false;
  objects.eachObject(accessObjects,
                     [&](const std::string&, const ObjectVersion&) { hasAny = true; });
  return hasAny;
}

std::string environmentServedBy(const Agent& agent, const NodeId& node) {
  const Record* record = agent.find(node, std::string(environmentRecord));
  return record ? record->value : std::string();
}

std::string ownEnvironmentName(const Agent& agent) {
  const Record* record = agent.find(agent.self(), std::string(nodeKey));
  const std::optional<NodeRecord> own = record ? decodeNode(record->value) : std::nullopt;
  return own ? environmentOf(own->labels) : std::string(defaultEnvironment);
}

bool hasEnvironments(const Agent& agent) {
  bool hasObject = false;
  agent.eachObject(environmentObjects, [&](const std::string& key, const ObjectVersion&) {
    hasObject = hasObject || key.substr(environmentObjects.size()) != defaultEnvironment;
  });
  return hasObject || std::ranges::any_of(agent.nodes(), [&](const Node& node) {
           const Record* record = agent.find(node.id, std::string(environmentRecord));
           return record && record->value != defaultEnvironment;
         });
}

std::set<NodeId> environmentLeaders(const Agent& agent) {
  std::set<std::string> led{""};
  std::set<NodeId> leaders;
  for (const Node& node : agent.nodes()) {
    if (node.up && led.insert(environmentServedBy(agent, node.id)).second) leaders.insert(node.id);
  }
  return leaders;
}

std::string whyOutside(const Agent& agent) {
  const std::string name = ownEnvironmentName(agent);
  const std::string remedy =
      "\"docker node update --label-add " + std::string(environmentLabel) + "=NAME NODE\"";
  std::string why = "this node serves no environment: ";
  if (name == betweenEnvironments)
    return why + "it is being moved; if the move was interrupted, repeat it with " + remedy;
  if (!environmentIdOf(agent, name).empty())
    return why + "it cannot enter " + name + "; see the log of droverd";
  why += "its label names the environment " + name + ", which it does not know";
  if (!agent.hasTriedToSync()) return why + " yet";
  return why + "; create it with \"docker drover env create\", or move the node with " + remedy;
}

std::vector<std::string> quorumWarnings(const Agent& agent) {
  const std::vector<Node> nodes = agent.nodes();
  std::map<std::string, size_t> sizes;
  for (const Node& node : nodes) sizes[environmentServedBy(agent, node.id)]++;
  sizes.erase("");
  std::vector<std::string> warnings;
  if (sizes.size() < 2) return warnings;
  for (const auto& [id, name] : environmentNames(agent)) {
    if (2 * sizes[id] < nodes.size()) continue;
    std::string& text = warnings.emplace_back("environment " + name);
    text.append(" has ").append(std::to_string(sizes[id])).append(" of the ");
    text.append(std::to_string(nodes.size()));
    text.append(" nodes, so the other environments lose their quorum when its nodes are down");
  }
  return warnings;
}

}  // namespace cluster
