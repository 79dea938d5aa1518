#include "ingress/health/observations.h"

namespace health {

void Observations::follow(catalog::RecordFeed& feed) {
  feed.on(observationKind,
          {[this](const auto& record) { all_[record.name][record.owner] = record.value; },
           [this](const cluster::NodeId& owner, const std::string& container) {
             auto known = all_.find(container);
             if (known == all_.end()) return;
             known->second.erase(owner);
             if (known->second.empty()) all_.erase(known);
           }});
  feed.onMembership({[](const cluster::Endpoint&) {}, [this] { all_.clear(); }});
}

const Observations::ByNode& Observations::of(std::string_view container) const {
  static const ByNode none;
  auto known = all_.find(container);
  return known == all_.end() ? none : known->second;
}

}  // namespace health
