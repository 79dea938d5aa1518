#include "workloads/hooks/targets.h"

#include <algorithm>
#include <utility>

#include "base/json.h"

namespace hooks {
namespace {

constexpr size_t maxTargets = 32;
constexpr size_t maxTargetRequest = 16 * 1024;  // bytes

}  // namespace

Targets::Targets(catalog::Context& c, Listener changed)
    : store_(c.store), changed_(std::move(changed)) {
  store_.watch(targetKind, [this](const auto&...) { publish(); });
  c.feed.onMembership({nullptr, [this] { changed_({}); }});
  c.routes.add({"GET", "/drover/notifications", "notification.read",
                "Lists the notification targets, with only the scheme and host of each URL."},
               [this](const auto&) { return list(); });
  c.routes.add({"POST", "/drover/notifications", "notification.create",
                "Adds a notification target for all nodes. Body: `Name`, `URL`, `Format` (`json`, "
                "`slack`, `alertmanager` or `mail`), `Events`, and for mail `From` and `To`.",
                maxTargetRequest, 201},
               [this](const auto& request) { return add(request.body); });
  c.routes.declareMembers("Name URL Format Events From To");
  c.routes.add({"DELETE", "/drover/notifications/{name}", "notification.remove",
                "Removes a notification target.", 0, 204},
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

std::string Targets::list() const {
  base::JsonWriter json;
  json.list();
  for (const Target& each : sortedByName()) json.raw(encodeTarget(redacted(each)));
  return json.endList().text() + "\n";
}

base::Task<std::string> Targets::add(std::string request) {
  const base::Result<Target> target = parseTarget(request);
  target.status().throwIfFailed();
  std::function<base::Task<>()> work = [this, &target] { return create(target.value()); };
  std::string action = "add notification target " + target.value().name;
  co_await store_.withLease("notifications", std::move(action), std::move(work));
  co_return encodeTarget(redacted(target.value())) + "\n";
}

base::Task<> Targets::create(Target target) {
  const std::vector<Target> all = sortedByName();
  if (std::ranges::count(all, target.name, &Target::name) > 0)
    throw base::ApiError(409, "notification target " + target.name + " already exists");
  if (all.size() >= maxTargets)
    throw base::ApiError(400, "the cluster already has 32 notification targets; remove one first");
  const std::string id = catalog::randomId();
  co_await store_.create(targetKind, id, target, catalog::Wait::allNodes, target.name);
}

base::Task<std::string> Targets::remove(std::string name) {
  std::vector<std::string> ids;
  for (const auto& [id, target] : store_.list(targetKind)) {
    if (target.name == name) ids.push_back(id);
  }
  if (ids.empty()) throw base::ApiError(404, "no such notification target: " + name);
  for (const std::string& id : ids)
    co_await store_.erase(targetKind, id, catalog::Wait::allNodes, name);
  co_return "";
}

}  // namespace hooks
