#pragma once

// Webhooks: who knows the token of one can have one thing done with services by a POST, and nothing
// else. Each is an object of the cluster, webhook/<id>, whose id is made of its token: from what is
// kept nobody learns that. A value; pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/object_kind.h"

namespace services {

struct Webhook {
  enum class Action {
    scale,      // as many tasks more, or fewer, as `by` says, or as many as who calls it asks for
    update,     // to the image that its registry has by now
    sync,       // deploys a stack from its Git repository
    scalePool,  // like scale, for the instances of a node pool
  };
  std::string id;
  std::string created;  // RFC 3339
  Action action = Action::update;
  std::string service;           // its id; empty: of an update all whose image was pushed
  std::string stack;             // its name, for a sync
  std::string pool;              // its name, for scalePool
  int64_t by = 0;                // 0: the caller says how many there are to be
  uint64_t least = 1, most = 0;  // tasks, between which it scales
  bool isRestricted = false;     // a non-admin made it, so it leaves protected objects alone
  std::string createdBy;         // the name of the principal
  // How many tasks there are to be when there are so many, and the caller asks for `asked`. Never
  // fewer by one that adds some, nor more by one that takes some away.
  uint64_t scaled(uint64_t present, uint64_t asked) const;
  bool operator==(const Webhook&) const = default;
};

// That of a token.
std::string webhookId(std::string_view token);

// Why this asks for no webhook; empty if it does.
//   {"Action": "scale", "Service": "web", "By": 1, "Min": 1, "Max": 10}, or without By
//   {"Action": "update", "Service": "web"}
//   {"Action": "sync", "Stack": "shop"}
//   {"Action": "scale-pool", "Pool": "workers", "By": 1, "Min": 0, "Max": 10}
std::string webhookFault(std::string_view json);
// Of such a request, or of what encode() made. Nothing for anything else.
std::optional<Webhook> decodeWebhook(std::string_view id, std::string_view json);
// As it is kept, and shown: with its ID and CreatedAt.
std::string encode(const Webhook& webhook);

inline constexpr catalog::ObjectKind<Webhook> webhookKind{
    "webhook/",
    [](std::string_view id, const auto& stored) { return decodeWebhook(id, stored.value); },
    encode};

}  // namespace services
