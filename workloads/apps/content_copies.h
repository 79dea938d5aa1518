#pragma once

// Keeps the mounted files of each stack on at least two nodes, and removes those that no revision
// and no task needs. Every node ranks the nodes alike for a stack. The first two that are up copy
// what they lack from the others, and any other node keeps what it has for as long as it is needed.
// The functions throw base::ApiError.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/keyed_lock.h"
#include "workloads/apps/stacks.h"
#include "workloads/apps/tools/content_store.h"

namespace apps {

class ContentCopies {
 public:
  // Both must outlive it.
  ContentCopies(Site site, Stacks& stacks, const std::string& stateDir);

  ContentStore store(const std::string& stack) const { return {root_, stack}; }

  // Keeps other work on the stack's files on this node waiting while the result exists. The pointer
  // is shared only so that it can outlive this object.
  base::Task<base::KeyedLock::Guard> lock(std::string stack);
  // Gets the trees from other nodes, and returns the objects that it has not found. The trees are
  // kept for ten minutes even if no revision has them.
  enum class Depth { trees, chunks };
  base::Task<Names> fetch(std::string stack, Names trees, Depth depth);
  // Stores a client's pack, and returns the objects of these trees that are still missing.
  base::Task<Names> receive(std::string stack, Names trees, std::string pack);
  // Makes sure that this node has the trees and, unless it is the only one, another node too.
  base::Task<> secure(std::string stack, Names trees);

  // Operations that run on any node, this one included. They take JSON with the member "stack".
  using Handler = std::function<base::Task<std::string>(std::string request)>;
  void handle(const std::string& operation, Handler handler) { handlers_[operation] = handler; }
  base::Task<std::string> call(cluster::Node node, std::string operation, std::string request);

 private:
  struct Kept {
    std::map<std::string, base::Time> leases;    // trees, and until when
    std::map<std::string, base::Time> expiries;  // objects, and when they go if nothing needs them
    bool exists = false, wasRemoved = false;     // the stack, and since the last collection
    // The input of the last pass, which is repeated when that changes or is due.
    Names trees, checkedOut;
    bool isHolder = false, isIncomplete = false;
    base::Time due;
  };

  base::Task<std::string> dispatch(std::string operation, std::string request);
  base::Task<std::string> serveObjects(std::string request);
  base::Task<std::string> hold(std::string request);
  std::vector<cluster::Node> ranked(const std::string& stack) const;
  void lease(const std::string& stack, const Names& trees);
  base::Task<Names> copyHere(std::string stack, Names trees, Depth depth);
  base::Task<Names> findObjects(std::string stack, Names names);
  base::Task<> copyFrom(cluster::Node node, std::string stack, Names& names);
  docker::Objects objectsInRevisions(const std::string& stack) const;
  Names treesOfRevisions(const std::string& stack);
  Names treesOfTasks(const std::string& stack) const;
  void noteRemovals();
  base::Task<> reconcile();
  base::Task<> reconcileStack(std::string stack);
  base::Task<> collect(std::string stack, Names trees, Names checkedOut);
  std::vector<std::string> warnings() const;

  Site site_;
  const Stacks& stacks_;
  const std::filesystem::path root_;
  std::map<std::string, Handler> handlers_;
  base::KeyedLock locks_{site_.context.loop};
  std::map<std::string, Kept> kept_;             // by stack
  std::map<std::string, Names> treesOfContent_;  // by the ID of a revision's content
  catalog::Controller controller_;
};

}  // namespace apps
