#pragma once

// Webhooks, which scale or update a service, scale a pool, or sync a stack.

#include "clients/api/common.h"

namespace api {

inline constexpr const char* webhookActions = "scale scale-pool update sync";

struct NewWebhook {
  Text action, service, pool, stack;
  std::optional<int64_t> by, min, max;
  void fields(Fields& f) {
    f("Action", action).oneOf(webhookActions).required();
    f("Service", service)("Pool", pool)("Stack", stack);
    f("By", by, "Without it, each call gives the number.")("Min", min)("Max", max);
  }
};

struct WebhookToken {
  Text id, token;
  void fields(Fields& f) { f("ID", id)("Token", token); }
};

struct Webhook {
  Text id, createdAt, action;
  std::optional<Text> createdBy, service, pool, stack;
  std::optional<bool> isRestricted;
  std::optional<int64_t> by, min, max;
  void fields(Fields& f) {
    f("ID", id)("CreatedAt", createdAt)("CreatedBy", createdBy);
    f("Restricted", isRestricted, "It has the rights of a member.");
    f("Action", action).oneOf(webhookActions)("Service", service)("Pool", pool)("Stack", stack);
    f("By", by)("Min", min)("Max", max);
  }
};

struct WebhookCall {
  std::optional<uint64_t> replicas, size;
  void fields(Fields& f) {
    f("Replicas", replicas, "For a `scale` webhook without `By`.");
    f("Size", size, "For a `scale-pool` webhook without `By`.");
  }
};

struct WebhookResult {
  std::optional<Texts> services;
  std::optional<Text> stack, pool;
  std::optional<uint64_t> replicas, size;
  void fields(Fields& f) {
    f("Services", services)("Stack", stack)("Replicas", replicas)("Pool", pool)("Size", size);
  }
};

}  // namespace api
