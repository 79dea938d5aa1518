#include "cluster/catalog/object_store.h"

#include <algorithm>
#include <exception>

#include "base/api_error.h"
#include "base/backoff.h"
#include "cluster/ca/draw.h"

namespace catalog {
namespace {

using WriteVerdict = cluster::EditResult::Verdict;

constexpr base::milliseconds writeTimeout(5'000);
constexpr base::Backoff conflictBackoff(base::milliseconds(5), base::milliseconds(20));

// Turns "service/web" into "VERB service web".
std::string actionOn(const char* verb, std::string label) {
  std::ranges::replace(label, '/', ' ');
  return verb + (" " + label);
}

// In the form in which dockerd reports the errors of its managers.
[[noreturn]] void throwLimit(const std::string& why) {
  throw base::ApiError(400, "rpc error: code = ResourceExhausted desc = " + why);
}

// Returns the names of these nodes and of those that are down. Nodes of other environments are
// only counted.
std::string namesOf(const cluster::Nodes& nodes, const std::vector<cluster::NodeId>& ids) {
  const std::vector<cluster::Node> own = nodes.nodes();
  std::string names;
  size_t others = 0;
  for (const cluster::Node& node : nodes.wholeCluster().nodes()) {
    if (node.up && !std::ranges::contains(ids, node.id)) continue;
    if (!std::ranges::contains(own, node.id, &cluster::Node::id)) {
      others++;
    } else {
      names.append(names.empty() ? "" : ", ").append(node.name);
    }
  }
  if (others > 0) {
    names.append(names.empty() ? "" : ", ").append(std::to_string(others));
    names.append(others == 1 ? " node of another environment" : " nodes of other environments");
  }
  return names;
}

}  // namespace

std::string randomId() {
  return std::string(cluster::drawNodeId().text());
}

void ObjectStore::throwNoQuorum(const std::string& action,
                                const std::vector<cluster::NodeId>& silent) const {
  const std::string names = namesOf(deps_.nodes, silent);
  std::string why = "cannot " + action + ": no quorum";
  if (!names.empty()) why += " (" + names + " unreachable)";
  throw base::ApiError(503, why + "; see \"docker node ls\"");
}

base::Task<> ObjectStore::createValue(Target target, std::string value, bool isConfidential) {
  const cluster::EditResult result =
      co_await deps_.objects.createObject(target.key, std::move(value), isConfidential);
  if (result.verdict == WriteVerdict::refused) {
    throwLimit(result.silent.empty()
                   ? "the object is larger than 1 MiB, or the cluster has too many objects"
                   : "the cluster has too many objects, and it cannot free the removed ones until "
                     "these nodes are up or removed: " +
                         namesOf(deps_.nodes, result.silent));
  }
  if (result.verdict != WriteVerdict::done)
    throwNoQuorum(actionOn("create", target.label), result.silent);
  if (target.wait == Wait::allNodes) co_await awaitPropagation(target.key, result.index);
}

base::Task<> ObjectStore::write(Target target, std::function<std::optional<std::string>()> next) {
  const base::Time deadline = deps_.loop.now() + writeTimeout;
  base::Backoff backoff = conflictBackoff;
  uint64_t written = 0;
  for (;;) {
    const cluster::ObjectVersion* stored = deps_.objects.findObject(target.key);
    const uint64_t version = stored ? stored->index : 0;
    cluster::EditResult result;
    if (next) {
      std::optional<std::string> value = next();
      if (!value) co_return;
      result = co_await deps_.objects.editObject(target.key, version, std::move(*value));
      written = result.index;
    } else if (stored) {
      result = co_await deps_.objects.eraseObject(target.key, version);
    } else {
      break;
    }
    if (result.verdict == WriteVerdict::done) break;
    if (result.verdict == WriteVerdict::refused)
      throwLimit(stored ? "the object is larger than 1 MiB"
                        : "the object is larger than 1 MiB, or the cluster has too many objects");
    if (result.verdict == WriteVerdict::unreachable || deps_.loop.now() >= deadline) {
      const std::string action = actionOn(next ? "update" : "remove", target.label);
      if (result.verdict != WriteVerdict::conflict) throwNoQuorum(action, result.silent);
      throw base::ApiError(503, "cannot " + action + ": another request changed or removed it");
    }
    co_await base::sleepFor(deps_.loop, backoff.fail(deps_.loop.now()));
  }
  if (target.wait == Wait::allNodes) co_await awaitPropagation(target.key, written);
}

base::Task<> ObjectStore::withLease(std::string lease, std::string action,
                                    std::function<base::Task<>()> work) {
  using Verdict = cluster::ClaimResult::Verdict;
  const std::string key = cluster::leaseOf(lease), holder = randomId();
  const base::Time deadline = deps_.loop.now() + writeTimeout;
  for (base::Backoff backoff = conflictBackoff;;) {
    const cluster::ClaimResult claim = co_await deps_.claims.claim(key, holder);
    if (claim.verdict == Verdict::granted) break;
    if (deps_.loop.now() >= deadline) {
      if (claim.verdict == Verdict::unreachable) throwNoQuorum(action, {});
      throw base::ApiError(503, "cannot " + action + ": another change is in progress; try again");
    }
    co_await base::sleepFor(deps_.loop, backoff.fail(deps_.loop.now()));
  }
  std::exception_ptr error;
  try {
    co_await work();
  } catch (...) {
    error = std::current_exception();
  }
  deps_.claims.release(key, holder);
  if (error) std::rethrow_exception(error);
}

}  // namespace catalog
