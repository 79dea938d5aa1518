#include "ingress/starting_balancers.h"

#include <utility>

namespace ingress {
namespace {

constexpr catalog::RecordKind<bool> startingBalancerKind{
    "balancer-starting",
    [](const cluster::NodeId&, std::string_view, std::string_view) { return std::optional(true); }};

}  // namespace

StartingBalancers::StartingBalancers(catalog::Context& context, std::function<bool()> mustStart)
    : context_(context) {
  const auto added = [this](const catalog::FedRecord<bool>& each) {
    starting_.insert(each.owner);
    changed_();
  };
  const auto erased = [this](const cluster::NodeId& owner, const std::string&) {
    if (starting_.erase(owner) > 0) changed_();
  };
  context.feed.on<bool>(startingBalancerKind, {added, erased});
  const auto entered = [this, mustStart = std::move(mustStart)](const cluster::Endpoint&) {
    isPublished_ = mustStart();
    if (isPublished_) context_.records.put(std::string(startingBalancerKind.prefix), "{}");
  };
  const auto exited = [this] {
    isPublished_ = false;
    starting_.clear();
  };
  context.feed.onMembership({entered, exited});
}

void StartingBalancers::markStarted() {
  if (std::exchange(isPublished_, false))
    context_.records.erase(std::string(startingBalancerKind.prefix));
}

}  // namespace ingress
