#include "workloads/hooks/failures.h"

#include "base/json.h"

namespace hooks {
namespace {

constexpr const char* failingHooksRecord = "failing-hooks";

}  // namespace

Failures::Failures(catalog::Context& c, Runner& runner) : c_(c), runner_(runner) {
  runner.onResult([this] { publish(); });
  c.feed.onMembership({[this](const cluster::Endpoint&) {
                         published_.clear();
                         publish();
                       },
                       nullptr});
  c.warnings.emplace_back([this] { return warnings(); });
}

void Failures::publish() {
  ByName failures = runner_.warnings();
  if (failures == published_) return;
  published_ = std::move(failures);
  if (published_.empty()) return c_.records.erase(failingHooksRecord);
  base::JsonWriter json;
  json.object().members("Hooks", published_).endObject();
  c_.records.put(failingHooksRecord, json.text());
}

std::vector<std::pair<std::string, Failures::ByName>> Failures::ofEachNode() const {
  if (!c_.nodes.clustered()) return {{"this host", runner_.warnings()}};
  std::vector<std::pair<std::string, ByName>> all;
  for (const cluster::Node& node : c_.nodes.nodes()) {
    const cluster::Record* record = c_.records.find(node.id, failingHooksRecord);
    if (!record || !node.up) continue;
    const auto hooks = base::textMap(base::parseJson(record->value), "Hooks");
    all.emplace_back(node.name, ByName(hooks.begin(), hooks.end()));
  }
  return all;
}

std::vector<std::string> Failures::nodesOf(const std::string& hook) const {
  std::vector<std::string> nodes;
  for (const auto& [node, hooks] : ofEachNode()) {
    if (hooks.contains(hook)) nodes.push_back(node);
  }
  return nodes;
}

std::vector<std::string> Failures::warnings() const {
  ByName nodesByWarning;
  for (const auto& [node, hooks] : ofEachNode()) {
    for (const auto& [hook, warning] : hooks) {
      std::string& nodes = nodesByWarning[warning];
      nodes.append(nodes.empty() ? "" : ", ").append(node);
    }
  }
  std::vector<std::string> all;
  all.reserve(nodesByWarning.size());
  for (const auto& [warning, nodes] : nodesByWarning)
    all.push_back(std::string("on ").append(nodes).append(", ").append(warning));
  return all;
}

}  // namespace hooks
