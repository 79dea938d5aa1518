#pragma once

// Typed access to the objects of the cluster, such as services, networks and certificates. Reads
// use this node's copy. Writes need a quorum and are retried when another write wins. They throw
// base::ApiError: 503 with the names of the unreachable nodes, or 400 for an exceeded limit.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/task.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_kind.h"
#include "cluster/causality.h"
#include "cluster/claim_service.h"
#include "docker/engine.h"

namespace catalog {

// Returns an ID for a new object.
std::string randomId();

// When a write returns.
enum class Wait {
  allNodes,  // after every node that is up has it; a node that does not respond gets one second
  quorum,    // after a quorum has stored it, for writes that no client waits for
};

class ObjectStore {
 public:
  // All must outlive it.
  struct Deps : Runtime {
    docker::Engine& engine;
    cluster::ObjectService& objects;
    cluster::ClaimService& claims;
    const cluster::Causality& causality;
  };
  explicit ObjectStore(Deps deps) : deps_(deps) {}

  template <class T>
  std::optional<T> get(const ObjectKind<T>& kind, std::string_view id = "") const {
    const cluster::ObjectVersion* stored = deps_.objects.findObject(kind.key(id));
    return stored ? kind.decode(id, *stored) : std::nullopt;
  }

  // Returns the objects whose ID starts with `idPrefix`, by ID.
  template <class T>
  std::map<std::string, T> list(const ObjectKind<T>& kind, std::string_view idPrefix = "") const {
    std::map<std::string, T> all;
    deps_.objects.eachObject(kind.key(idPrefix), [&](const std::string& key, const auto& stored) {
      std::string id = key.substr(kind.prefix.size());
      if (std::optional<T> object = kind.decode(id, stored))
        all.emplace(std::move(id), std::move(*object));
    });
    return all;
  }

  // Calls `listener(id, std::optional<T>)` for each object when this node enters a cluster, and
  // then for each change. The object is empty after an erase. Leaving the cluster is not reported.
  template <class T, class Listener>
  void watch(const ObjectKind<T>& kind, Listener listener) {
    deps_.feed.onMembership({[this, kind, listener](const cluster::Endpoint&) {
                               for (auto& [id, object] : list(kind))
                                 listener(id, std::optional(std::move(object)));
                             },
                             nullptr});
    deps_.feed.onObject(kind.prefix, [this, kind, listener](const std::string& key) {
      const std::string id = key.substr(kind.prefix.size());
      listener(id, get(kind, id));
    });
  }

  // In all writes, `name` replaces the ID in error messages.

  // `id` must never have been used. This succeeds without a quorum too: the other nodes receive
  // the object when they return.
  template <class T>
  base::Task<> create(const ObjectKind<T>& kind, std::string_view id, const T& object,
                      Wait wait = Wait::allNodes, std::string_view name = "") {
    return createValue({kind.key(id), kind.key(name.empty() ? id : name), wait},
                       kind.encode(object), kind.isConfidential);
  }

  // Calls `change(std::optional<T>&)` with the current object, again after each conflict, and
  // stores the result unless it returns false. It may throw, and it creates a missing object by
  // setting it.
  template <class T, class Change>
  base::Task<> update(const ObjectKind<T>& kind, std::string_view id, const Change& change,
                      Wait wait = Wait::allNodes, std::string_view name = "") {
    auto next = [this, kind, id = std::string(id), change]() -> std::optional<std::string> {
      std::optional<T> object = get(kind, id);
      return change(object) && object ? std::optional(kind.encode(*object)) : std::nullopt;
    };
    return write({kind.key(id), kind.key(name.empty() ? id : name), wait}, std::move(next));
  }

  // Succeeds if the object does not exist.
  template <class T>
  base::Task<> erase(const ObjectKind<T>& kind, std::string_view id, Wait wait = Wait::allNodes,
                     std::string_view name = "") {
    return write({kind.key(id), kind.key(name.empty() ? id : name), wait}, nullptr);
  }

  // Runs `work` while no other node holds the lease, for a rule that spans objects, such as unique
  // names. `action` is for errors: "update service web".
  base::Task<> withLease(std::string lease, std::string action, std::function<base::Task<>()> work);

  // ---- object_propagation.cc

  // Waits as Wait::allNodes does for this version or a later one, and for this node's records.
  // Version 0 means that the key does not exist.
  base::Task<> awaitPropagation(std::string key, uint64_t version);
  base::Task<> awaitRecordPropagation() { return awaitPropagation({}, 0); }
  // Asks the nodes, and returns whether so many lack the object that no majority can have it.
  base::Task<bool> isUnknownToMost(std::string key);
  // The other node's side of these two. Both take and return JSON.
  base::Task<> awaitVersion(std::string request);
  std::string lacks(std::string_view request) const;

 private:
  struct Target {
    std::string key, label;
    Wait wait;
  };
  base::Task<> createValue(Target target, std::string value, bool isConfidential);
  // Erases the object if `next` is empty.
  base::Task<> write(Target target, std::function<std::optional<std::string>()> next);
  [[noreturn]] void throwNoQuorum(const std::string& action,
                                  const std::vector<cluster::NodeId>& silent) const;

  Deps deps_;
};

}  // namespace catalog
