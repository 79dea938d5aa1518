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

base::Task<api::WebhookToken> Webhooks::create(api::NewWebhook body, catalog::Principal creator) {
  // A stored webhook has the members of its request.
  const std::string request = base::encodeRequest(body);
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
  api::WebhookToken created{hook.id, token};
  co_return created;
}

// A non-admin may remove a restricted webhook whose target has become protected.
base::Task<> Webhooks::admit(std::string id) const {
  const std::optional<Webhook> hook = parts_.store.get(webhookKind, id);
  if (hook && !hook->isRestricted) co_await requireUnprotectedTarget(*hook);
}

base::Task<> Webhooks::remove(std::string id) {
  if (!parts_.store.get(webhookKind, id)) throw ApiError(404, "no such webhook");
  co_await parts_.store.erase(webhookKind, id);
}

std::vector<api::Webhook> Webhooks::list() const {
  std::vector<api::Webhook> all;
  for (auto& [id, hook] : parts_.store.list(webhookKind)) {
    if (const Service* service = parts_.directory.service(hook.service).object)
      hook.service = service->asked.name;
    all.push_back(base::decodeJson<api::Webhook>(base::parseJson(encode(hook))));
  }
  return all;
}

void Webhooks::addRoutes(catalog::ApiRoutes& routes) {
  routes.guard(catalog::Target::webhook, std::bind_front(&Webhooks::admit, this));
  constexpr size_t maxWebhook = 64 * 1024;  // bytes
  routes.add(
      {"GET", "/drover/webhooks", "webhook.read", catalog::Target::viewed, "Lists webhooks."},
      [this](const auto&) { return list(); });
  routes.add<api::NewWebhook>(
      {"POST", "/drover/webhooks", "webhook.create", catalog::Target::inBody,
       "Creates a webhook and returns its token once.", maxWebhook, 201},
      [this](const auto& request, const auto& body) { return create(body, request.principal); });
  routes.add<api::WebhookCall>(
      {"POST", "/drover/webhooks/{id}", "webhook.run", catalog::Target::webhook,
       "Runs a webhook. The body may also be a registry's notice of a push.", maxWebhookBody, 200,
       true, catalog::UnknownMembers::ignored},
      [this](const auto& request, const auto&) {
        return run(request.object, request.body, rightsOf(request.principal));
      });
  routes.add({"DELETE", "/drover/webhooks/{id}", "webhook.remove", catalog::Target::webhook,
              "Removes a webhook.", 0, 204},
             [this](const auto& request) { return remove(request.object); });
}

base::Task<std::string> Webhooks::call(std::string id, std::string body) {
  const api::WebhookResult result = co_await run(std::move(id), std::move(body), Rights::admin);
  co_return base::encodeJson(result) + "\n";
}

// It has the lesser of the rights of its creator and of its caller.
base::Task<api::WebhookResult> Webhooks::run(std::string id, std::string body, Rights rights) {
  std::optional<Webhook> hook = parts_.store.get(webhookKind, id);
  if (!hook) throw ApiError(404, "no such webhook");
  if (rights == Rights::member) hook->isRestricted = true;
  if (hook->isRestricted) co_await requireUnprotectedTarget(*hook);
  const auto asked = base::decodeJson<api::WebhookCall>(base::parseJson(body));
  if (hook->action == Webhook::Action::scalePool)
    co_return co_await scalePool(std::move(*hook), asked.size);
  Done done;
  if (hook->action == Webhook::Action::sync) {
    stacks_->requireLink(hook->stack);
    stacks_->startSync(hook->stack);
  } else if (hook->action == Webhook::Action::update) {
    done = co_await beginUpdates(*hook, std::move(body));
  } else {
    if (hook->by == 0 && !asked.replicas)
      throw ApiError(400, "the number of tasks is required, such as {\"Replicas\": 3}");
    done = co_await scale(*hook, asked.replicas.value_or(0));
  }
  api::WebhookResult result;
  result.services = done.services;
  if (hook->action == Webhook::Action::sync) result.stack = hook->stack;
  if (done.isScaled) result.replicas = done.replicas;
  co_return result;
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

base::Task<api::WebhookResult> Webhooks::scalePool(Webhook hook, std::optional<uint64_t> asked) {
  if (hook.by == 0 && !asked)
    throw ApiError(400, "the number of hosts is required, such as {\"Size\": 3}");
  PoolScaler::Size next = [&](uint64_t present) { return hook.scaled(present, asked.value_or(0)); };
  const uint64_t size = co_await pools_.scale(hook.pool, std::move(next));
  parts_.log.info("pool scaled by a webhook",
                  {{"pool", hook.pool}, {"webhook", hook.id}, {"to", size}});
  api::WebhookResult result;
  result.pool = hook.pool;
  result.size = size;
  co_return result;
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
