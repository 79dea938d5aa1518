#pragma once

// Who took the place of a container that was moved or healed: a client may still ask for that by
// its id. An object of the cluster each, replaced/<old id>, for as long as the new one exists.
// An engine counts restarts from 0, so what those before had is restarts/<new id>.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_store.h"

namespace orchestrator {

class Successors {
 public:
  // What it is made of; all must outlive it.
  struct Parts : catalog::Runtime {
    catalog::ObjectStore& store;
    const catalog::ContainerIndex& index;
  };
  explicit Successors(Parts parts);

  // All nodes are told. Of the old one a short id will do.
  void note(const std::string& old, std::string successor);
  // The same, but waits for the write. It does nothing if the old container has an entry.
  base::Task<> save(std::string old, std::string successor);

  // The id of the container that is now in the place of one with this id, or one that begins so, of
  // at least as many letters as `docker ps` shows. Nothing if there is none, or more than one.
  std::optional<std::string> find(std::string_view object) const;

  // Lets a new container count on from the restarts of an old one, which is still known.
  void inheritRestarts(const std::string& old, const std::string& successor);
  // Of all in whose place the container with this id is.
  uint64_t inheritedRestarts(std::string_view id) const;

 private:
  base::Task<> logFailure(base::Task<> write);
  std::optional<std::string> next(std::string_view id) const;
  void reconcile();

  Parts parts_;
  catalog::Controller controller_;
};

}  // namespace orchestrator
