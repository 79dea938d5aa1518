#include "workloads/hooks/failures.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/json.h"

namespace hooks {
namespace {

constexpr const char* failingHooksRecord = "failing-hooks";
constexpr size_t maxPublishedFailures = 8;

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
  std::vector<std::string> failures = runner_.warnings();
  failures.resize(std::min(failures.size(), maxPublishedFailures));
  if (failures == published_) return;
  published_ = std::move(failures);
  if (published_.empty()) return c_.records.erase(failingHooksRecord);
  base::JsonWriter json;
  json.object().members("Warnings", published_).endObject();
  c_.records.put(failingHooksRecord, json.text());
}

std::vector<std::string> Failures::warnings() const {
  if (!c_.nodes.clustered()) return runner_.warnings();
  std::map<std::string, std::string> nodesByWarning;
  for (const cluster::Node& node : c_.nodes.nodes()) {
    const cluster::Record* record = c_.records.find(node.id, failingHooksRecord);
    if (!record || !node.up) continue;
    for (const std::string& each : base::texts(base::parseJson(record->value), "Warnings")) {
      std::string& nodes = nodesByWarning[each];
      nodes.append(nodes.empty() ? "" : ", ").append(node.name);
    }
  }
  std::vector<std::string> all;
  all.reserve(nodesByWarning.size());
  for (const auto& [warning, nodes] : nodesByWarning)
    all.push_back(std::string("on ").append(nodes).append(", ").append(warning));
  return all;
}

}  // namespace hooks
