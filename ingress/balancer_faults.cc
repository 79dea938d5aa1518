#include "ingress/balancer_faults.h"

#include <utility>

#include "base/json.h"

namespace ingress {
namespace {

constexpr const char* balancerFaultRecord = "balancer/fault";
constexpr catalog::RecordKind<std::string> balancerFaultKind{
    "balancer/", [](const cluster::NodeId&, std::string_view name, std::string_view json) {
      const std::string fault(base::text(base::parseJson(json), "Error"));
      return name == "fault" && !fault.empty() ? std::optional(fault) : std::nullopt;
    }};

}  // namespace

BalancerFaults::BalancerFaults(catalog::Context& context) : context_(context) {
  context.feed.on<std::string>(
      balancerFaultKind,
      {[this](const catalog::FedRecord<std::string>& each) { faults_[each.owner] = each.value; },
       [this](const cluster::NodeId& owner, const std::string& name) {
         if (name == "fault") faults_.erase(owner);
       }});
}

void BalancerFaults::publish(const std::string& fault) {
  const bool wasPublished = std::exchange(isPublished_, !fault.empty());
  if (!context_.nodes.clustered()) return;
  if (isPublished_) {
    base::JsonWriter json;
    context_.records.put(balancerFaultRecord,
                         json.object().member("Error", fault).endObject().text());
  } else if (wasPublished) {
    context_.records.erase(balancerFaultRecord);
  }
}

std::string BalancerFaults::ofOtherNode() const {
  for (const auto& [id, fault] : faults_) {
    const std::optional<cluster::Node> node = context_.locator.node(id);
    if (node && node->up && !node->self) return "on node " + node->name + ", " + fault;
  }
  return {};
}

}  // namespace ingress
