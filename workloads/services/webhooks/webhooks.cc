#include "workloads/services/webhooks/webhooks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/api_error.h"
#include "base/fault.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "cluster/ca/join_token.h"
#include "workloads/services/webhooks/push_notice.h"

namespace services {
namespace {

using base::ApiError;

// CNCF Distribution tells of a push before it moves the tag.
constexpr base::milliseconds tagMovesWithin(2'000);

}  // namespace

Webhooks::Webhooks(Parts parts) : parts_(parts), tasks_(base::tellFaults(parts.log, "webhooks")) {}

base::Task<> Webhooks::requireUnprotectedTarget(const Webhook& hook) const {
  if (hook.action == Webhook::Action::scalePool)
    throw ApiError(403, "a webhook that scales pool " + hook.pool + " requires an admin");
  if (hook.action == Webhook::Action::sync) co_await stacks_->requireUnprotected(hook.stack);
  if (!hook.service.empty()) co_await parts_.edits.access().requireUnprotected(hook.service);
}

base::Task<std::string> Webhooks::create(std::string request, catalog::Principal creator) {
  std::string fault = webhookFault(request);
  if (!fault.empty()) throw ApiError(400, fault);
  std::string token(cluster::makeTokenSecret().reveal());
  Webhook hook = *decodeWebhook(webhookId(token), request);
  hook.created = base::rfc3339Now();
  if (hook.action == Webhook::Action::sync) stacks_->requireLink(hook.stack);
  if (!hook.service.empty()) {
    const Service& service = parts_.edits.service(hook.service);
    if (hook.action == Webhook::Action::scale && service.asked.mode != Mode::replicated)
      throw ApiError(400, "scale can only be used with replicated mode");
    hook.service = service.id;
  }
  hook.createdBy = creator.name;
  hook.isRestricted = !creator.isAdmin();
  if (hook.isRestricted) {
    parts_.edits.access().requireRoom({.objects = 1});
    co_await requireUnprotectedTarget(hook);
  }
  if (hook.action == Webhook::Action::scalePool && !pools_.exists(hook.pool))
    throw ApiError(404, "no such pool: " + hook.pool);
  co_await parts_.store.create(webhookKind, hook.id, hook);
  base::JsonWriter json;
  co_return json.object().member("ID", hook.id).member("Token", token).endObject().text() + "\n";
}

base::Task<std::string> Webhooks::remove(std::string id, Rights rights) {
  const std::optional<Webhook> hook = parts_.store.get(webhookKind, id);
  if (!hook) throw ApiError(404, "no such webhook");
  if (rights == Rights::member && !hook->isRestricted) co_await requireUnprotectedTarget(*hook);
  co_await parts_.store.erase(webhookKind, id);
  co_return "";
}

std::string Webhooks::list() const {
  base::JsonWriter json;
  json.list();
  for (auto& [id, hook] : parts_.store.list(webhookKind)) {
    if (const Service* service = parts_.directory.service(hook.service).object)
      hook.service = service->asked.name;
    json.raw(encode(hook));
  }
  return json.endList().text() + "\n";
}

void Webhooks::addRoutes(catalog::ApiRoutes& routes) {
  constexpr size_t maxWebhook = 64 * 1024;  // bytes
  routes.add(
      {"GET", "/drover/webhooks", "webhook.read", "Lists webhooks.", 0, 200, "/drover/hooks"},
      [this](const auto&) { return list(); });
  routes.add(
      {"POST", "/drover/webhooks", "webhook.create",
       "Creates a webhook and returns its token once. Body: `Action` (`scale`, `scale-pool`, "
       "`update` or `sync`), `Service`, `Pool`, `Stack`, `By`, `Min`, `Max`.",
       maxWebhook, 201, "/drover/hooks"},
      [this](const auto& request) { return create(request.body, request.principal); });
  routes.declareMembers("Action Service Pool Stack By Min Max");
  routes.add({"POST", "/drover/webhooks/{id}", "webhook.run",
              "Runs a webhook. Body: `Replicas` for a scale webhook without `By`, or `Size` for a "
              "scale-pool webhook without `By`.",
              maxWebhookBody, 200, "/drover/hooks/{id}"},
             [this](const auto& request) {
               return run(request.object, request.body, rightsOf(request.principal));
             });
  routes.declareMembers("Replicas Size ...");
  routes.add(
      {"DELETE", "/drover/webhooks/{id}", "webhook.remove", "Removes a webhook.", 0, 204,
       "/drover/hooks/{id}"},
      [this](const auto& request) { return remove(request.object, rightsOf(request.principal)); });
}

base::Task<std::string> Webhooks::call(std::string id, std::string body) {
  return run(std::move(id), std::move(body), Rights::admin);
}

// It has the lesser of the rights of its creator and of its caller.
base::Task<std::string> Webhooks::run(std::string id, std::string body, Rights rights) {
  std::optional<Webhook> hook = parts_.store.get(webhookKind, id);
  if (!hook) throw ApiError(404, "no such webhook");
  if (rights == Rights::member) hook->isRestricted = true;
  if (hook->isRestricted) co_await requireUnprotectedTarget(*hook);
  if (hook->action == Webhook::Action::scalePool)
    co_return co_await scalePool(std::move(*hook), std::move(body));
  Done done;
  if (hook->action == Webhook::Action::sync) {
    stacks_->requireLink(hook->stack);
    stacks_->startSync(hook->stack);
  } else if (hook->action == Webhook::Action::update) {
    done = co_await beginUpdates(*hook, std::move(body));
  } else {
    std::optional<uint64_t> asked = replicasIn(body);
    if (hook->by == 0 && !asked)
      throw ApiError(400, "the number of tasks is required, such as {\"Replicas\": 3}");
    done = co_await scale(std::move(*hook), asked.value_or(0));
  }
  base::JsonWriter json;
  json.object().members("Services", done.services);
  if (hook->action == Webhook::Action::sync) json.member("Stack", hook->stack);
  if (done.isScaled) json.member("Replicas", done.replicas);
  co_return json.endObject().text() + "\n";
}

base::Task<Webhooks::Done> Webhooks::scale(Webhook hook, uint64_t asked) {
  const Service& service = parts_.edits.service(hook.service);
  std::string name = service.asked.name;
  uint64_t before = service.asked.replicas;
  Done done{{name}, true, hook.scaled(before, asked)};
  if (done.replicas == before) co_return done;
  if (hook.isRestricted) {
    Service scaled = service;
    scaled.asked.replicas = done.replicas;
    parts_.edits.access().requireRoom(parts_.edits.access().growth(&service, scaled));
  }
  ServiceEdits::Count count = [&](uint64_t present) {
    return done.replicas = hook.scaled(present, asked);
  };
  co_await parts_.edits.scaleService(std::move(hook.service), std::move(count));
  parts_.log.info(
      "service scaled by a webhook",
      {{"service", name}, {"webhook", hook.id}, {"from", before}, {"to", done.replicas}});
  co_return done;
}

base::Task<std::string> Webhooks::scalePool(Webhook hook, std::string body) {
  const std::optional<uint64_t> asked = replicasIn(body, "Size");
  if (hook.by == 0 && !asked)
    throw ApiError(400, "the number of hosts is required, such as {\"Size\": 3}");
  PoolScaler::Size next = [&](uint64_t present) { return hook.scaled(present, asked.value_or(0)); };
  const std::string pool = co_await pools_.scale(hook.pool, std::move(next));
  // The caller has only a token, so it learns nothing else about the pool.
  const uint64_t size = replicasIn(pool, "Size").value_or(0);
  parts_.log.info("pool scaled by a webhook",
                  {{"pool", hook.pool}, {"webhook", hook.id}, {"to", size}});
  base::JsonWriter json;
  co_return json.object().member("Pool", hook.pool).member("Size", size).endObject().text() + "\n";
}

base::Task<Webhooks::Done> Webhooks::beginUpdates(Webhook hook, std::string notice) {
  std::optional<std::vector<docker::ImageReference>> pushed = pushedImages(notice);
  std::map<std::string, std::string> meant;  // names by ID
  for (const auto& [id, service] : parts_.directory.services()) {
    std::optional<docker::ImageReference> image = imageAskedFor(service);
    bool isMeant = hook.service.empty() ? pushed.has_value() : hook.service == id;
    if (!image || !isMeant) continue;
    if (pushed && std::find(pushed->begin(), pushed->end(), *image) == pushed->end()) continue;
    meant[id] = service.asked.name;
  }
  Done done;
  for (const auto& each : meant) {
    const std::string& id = each.first;
    if (hook.isRestricted) {
      base::Task<> check = parts_.edits.access().requireUnprotected(id);
      const base::Status unprotected = co_await base::statusOf(std::move(check));
      if (unprotected.code() == 403) continue;
      unprotected.throwIfFailed();
    }
    done.services.push_back(each.second);
    auto [updating, isNew] = updating_.try_emplace(id, true);
    updating->second = true;
    if (isNew) tasks_.spawn(update(id));
  }
  co_return done;
}

// What is pushed while the registry is asked may come too late for the answer.
base::Task<> Webhooks::update(std::string service) {
  while (std::exchange(updating_[service], false)) {
    base::Result<ImageUpdate::Found> found = co_await parts_.images.update(service);
    if (found.ok() && !found.value().isUpdated) {
      co_await base::sleepFor(parts_.loop, tagMovesWithin);
      found = co_await parts_.images.update(service);
    }
    if (!found.ok())
      parts_.log.warn("webhook failed to update a service",
                      {{"service", service}, {"reason", found.why()}});
  }
  updating_.erase(service);
}

}  // namespace services
