#include "workloads/hooks/targets.h"

#include <algorithm>
#include <utility>

namespace hooks {
namespace {

constexpr size_t maxTargets = 32;
constexpr size_t maxTargetRequest = 16 * 1024;  // bytes

}  // namespace

Targets::Targets(catalog::Context& c, const Failures& failures, Listener changed)
    : store_(c.store), failures_(failures), changed_(std::move(changed)) {
  store_.watch(targetKind, [this](const auto&...) { publish(); });
  c.feed.onMembership({nullptr, [this] { changed_({}); }});
  c.routes.add({"GET", "/drover/notifications", "notification.read", catalog::Target::none,
                "Lists the notification targets, with only the scheme and host of each URL."},
               [this](const auto&) { return list(); });
  c.routes.add<api::NewNotificationTarget>(
      {"POST", "/drover/notifications", "notification.create", catalog::Target::none,
       "Adds a notification target for all nodes.", maxTargetRequest, 201},
      [this](const auto&, const auto& body) { return add(body); });
  c.routes.add({"DELETE", "/drover/notifications/{name}", "notification.remove",
                catalog::Target::none, "Removes a notification target.", 0, 204},
               [this](const auto& request) { return remove(request.object); });
}

std::vector<Target> Targets::sortedByName() const {
  std::vector<Target> all;
  for (auto& [id, target] : store_.list(targetKind)) all.push_back(std::move(target));
  std::ranges::sort(all, {}, &Target::name);
  return all;
}

void Targets::publish() const {
  std::vector<Hook> hooks;
  for (const Target& each : sortedByName()) hooks.push_back(hookOf(each));
  changed_(hooks);
}

std::vector<api::NotificationTarget> Targets::list() const {
  std::vector<api::NotificationTarget> all;
  for (const Target& each : sortedByName()) {
    all.push_back(shownTarget(each));
    if (auto nodes = failures_.nodesOf(each.name); !nodes.empty())
      all.back().failingOn = std::move(nodes);
  }
  return all;
}

base::Task<api::NotificationTarget> Targets::add(api::NewNotificationTarget request) {
  const base::Result<Target> target = parseTarget(request);
  target.status().throwIfFailed();
  std::function<base::Task<>()> work = [this, &target] { return create(target.value()); };
  std::string action = "add notification target " + target.value().name;
  co_await store_.withLease("notifications", std::move(action), std::move(work));
  co_return shownTarget(target.value());
}

base::Task<> Targets::create(Target target) {
  const std::vector<Target> all = sortedByName();
  if (std::ranges::contains(all, target.name, &Target::name))
    throw base::ApiError(409, "notification target " + target.name + " already exists");
  if (all.size() >= maxTargets)
    throw base::ApiError(400, "the cluster already has 32 notification targets; remove one first");
  const std::string id = catalog::randomId();
  co_await store_.create(targetKind, id, target, catalog::Wait::allNodes, target.name);
}

base::Task<> Targets::remove(std::string name) {
  std::vector<std::string> ids;
  for (const auto& [id, target] : store_.list(targetKind)) {
    if (target.name == name) ids.push_back(id);
  }
  if (ids.empty()) throw base::ApiError(404, "no such notification target: " + name);
  for (const std::string& id : ids)
    co_await store_.erase(targetKind, id, catalog::Wait::allNodes, name);
}

}  // namespace hooks
