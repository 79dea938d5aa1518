#pragma once

// A pool with its instances: the object pool/<id>, in JSON. One object holds all of it, so that two
// leaders cannot both add an instance. Times are seconds since 1970. Pure.

#include <optional>

#include "cluster/catalog/object_kind.h"
#include "operations/pools/spec.h"

namespace pools {

// So many failures in a row pause a pool.
inline constexpr uint64_t maxFailures = 3;

enum class Phase : uint8_t { creating, joining, ready, draining, deleting };
inline constexpr const char* phaseNames[] = {"creating", "joining", "ready", "draining",
                                             "deleting"};

struct Instance {
  std::string name;
  Phase phase = Phase::creating;
  int64_t since = 0;
  uint64_t revision = 0;  // of the pool, when the instance was created
  std::string providerId, address;
  std::string node, nodeName;  // once it has joined
  std::string token;           // the ID of its join token and of its Secrets
  std::string worker;          // the node that calls the provider while creating or deleting
  int64_t retryAt = 0;
  uint64_t attempts = 0;
  bool isReturning = false;  // its drain was cancelled, and its node is not active yet
  std::string message;
  bool operator==(const Instance&) const = default;

  // Whether it counts for the pool's size.
  bool isWanted() const { return phase <= Phase::ready; }
};

struct Decision {
  uint64_t number = 0;  // counts the decisions of the pool
  int64_t time = 0;
  std::string action, instance, reason;
  bool operator==(const Decision&) const = default;
};

// What the pool's last new node reported, which predicts the next one.
struct Shape {
  uint64_t nanoCpus = 0, memory = 0;
  std::string architecture;
  std::map<std::string, std::string> engineLabels;
  bool operator==(const Shape&) const = default;
};

// An obstacle that needs the user's help starts with these words, in the stored format too.
inline constexpr std::string_view cannotShrink = "cannot remove node ";

struct Pool {
  std::string id, createdAt;
  Spec spec;
  uint64_t size = 0;      // instances wanted
  uint64_t revision = 0;  // raised when new hosts may differ from earlier ones
  uint64_t serial = 0;    // of the last instance
  Shape shape;
  std::vector<Instance> instances;
  std::vector<Decision> decisions;  // the newest first
  bool isRemoving = false, isForced = false;
  uint64_t failures = 0;  // in a row
  int64_t retryAt = 0;    // for the next create
  std::string lastError, listError;
  std::string obstacle;             // why it does not have the size that it needs
  std::vector<std::string> strays;  // instances that only the provider knows
  bool operator==(const Pool&) const = default;

  Instance* find(std::string_view name);
  const Instance* find(std::string_view name) const;
  uint64_t count(Phase phase) const;
  uint64_t wanted() const;
  // Returns the error of a pool whose provider keeps failing, or an empty string.
  std::string failure() const { return failures >= maxFailures ? lastError : listError; }

  void decide(int64_t now, std::string action, std::string instance, std::string reason);
  void resize(int64_t now, uint64_t newSize, const std::string& reason);
};
using Pools = std::map<std::string, Pool>;  // by ID

std::string encodePool(const Pool& pool);
std::optional<Pool> decodePool(std::string_view id, std::string_view json);

inline constexpr catalog::ObjectKind<Pool> poolKind{
    "pool/", [](std::string_view id, const auto& stored) { return decodePool(id, stored.value); },
    encodePool};

// The confidential part of an instance, which no response has.
struct Secrets {
  std::string token;
  std::string state;  // the provider's
};
std::string encodeSecrets(const Secrets& secrets);
std::optional<Secrets> decodeSecrets(std::string_view text);

inline constexpr catalog::ObjectKind<Secrets> secretsKind{
    "pool-secrets/",
    [](std::string_view, const auto& stored) { return decodeSecrets(stored.value); }, encodeSecrets,
    true};

}  // namespace pools
