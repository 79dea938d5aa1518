#include "ingress/proxy_takeover.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/json.h"
#include "ingress/routing/proxy_guards.h"
#include "overlay/model/network.h"

namespace ingress {

ProxyTakeover::ProxyTakeover(catalog::Context& context, const Balancer& balancer)
    : context_(context),
      balancer_(balancer),
      controller_(
          context, {.name = "proxy-takeover", .runsOn = catalog::RunsOn::leader},
          [this] { return reconcile(); }, [this] { keptSince_.reset(); }) {
  const auto learn = [this](const catalog::FedRecord<catalog::ContainerFacts>& each) {
    guards_.erase(each.name);
    const cluster::Record* record =
        context_.records.find(each.owner, std::string(catalog::containerRecords) + each.name);
    if (!record || !each.value.running) return;
    std::set<std::string> guards = proxyGuardsOf(record->value);
    if (guards.empty() && !mayBeProxy(each.value.image, record->value)) return;
    guards_[each.name] = std::move(guards);
    controller_.wake();
  };
  context.feed.on(
      catalog::containerKind,
      {learn, [this](const cluster::NodeId&, const std::string& id) { guards_.erase(id); }});
  context.feed.onMembership({nullptr, [this] { guards_.clear(); }});
}

// The record of a task does not show the ports that its service publishes on all nodes.
bool ProxyTakeover::hasEntry(const std::string& container, Entry::Kind kind) const {
  const catalog::ContainerIndex::Entry* entry = context_.index.find(container).entry;
  if (!entry) return false;
  const std::string* service = catalog::findLabel(entry->second.labels, overlay::serviceLabel);
  return std::ranges::any_of(balancer_.entries(), [&](const Entry& each) {
    return each.kind == kind &&
           (std::ranges::contains(entry->second.ports, each.port, &catalog::HostPort::port) ||
            (service && balancer_.isPortOf(*service, each.port)));
  });
}

std::set<std::string> ProxyTakeover::presentGuards() const {
  std::set<std::string> all;
  bool hasPlainPort = false, hasTlsPort = false;
  for (const auto& [container, guards] : guards_) {
    all.insert(guards.begin(), guards.end());
    hasPlainPort = hasPlainPort || hasEntry(container, Entry::Kind::http);
    hasTlsPort = hasTlsPort || hasEntry(container, Entry::Kind::tls);
  }
  if (hasPlainPort || hasTlsPort) all.merge(proxyGuardsOf(balancer_.currentPlan(), hasTlsPort));
  return all;
}

base::Task<> ProxyTakeover::reconcile() {
  constexpr size_t maxGuards = 32;
  if (!balancer_.hasEntries()) co_return;
  // A later proxy may protect other sites, but "docker compose down" and "up" make no later one.
  constexpr std::chrono::minutes consentEndsAfter(10);
  const bool keepsEntries = balancer_.keepsEntries({});
  if (!keepsEntries) keptSince_.reset();
  if (keepsEntries && !keptSince_) keptSince_ = context_.loop.now();
  if (keepsEntries && context_.loop.now() < *keptSince_ + consentEndsAfter) co_return;
  const auto change = [this, keepsEntries](std::optional<ProxyGuards>& stored) {
    if (keepsEntries)
      return stored && std::erase_if(*stored, [](const auto& each) { return each.second; }) > 0;
    if (!stored) stored.emplace();
    bool isChanged = false;
    for (const std::string& each : presentGuards())
      isChanged |= stored->size() < maxGuards && stored->try_emplace(each, false).second;
    return isChanged;
  };
  if (std::optional<ProxyGuards> known = context_.store.get(proxyGuardsKind); !change(known))
    co_return;
  co_await context_.store.update(proxyGuardsKind, "", change, catalog::Wait::quorum);
}

base::Task<std::vector<std::string>> ProxyTakeover::accept() {
  std::vector<std::string> accepted;
  const auto acceptAll = [&accepted](std::optional<ProxyGuards>& stored) {
    accepted.clear();
    if (!stored) return false;
    for (auto& [guard, isAccepted] : *stored) {
      if (!std::exchange(isAccepted, true)) accepted.push_back(guard);
    }
    return !accepted.empty();
  };
  co_await context_.store.update(proxyGuardsKind, "", acceptAll);
  co_return accepted;
}

}  // namespace ingress
