#include "services/store/object_edits.h"

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "cluster/ca/draw.h"

namespace services {
namespace {

using base::ApiError;
using ClaimVerdict = cluster::ClaimResult::Verdict;
using EditVerdict = cluster::EditResult::Verdict;

constexpr base::milliseconds patience(5'000), retryAfter(20);

// Turns the key "service/ID" into "service ID".
std::string objectInWords(std::string key) {
  std::replace(key.begin(), key.end(), '/', ' ');
  return key;
}

}  // namespace

void refuse(int status, const char* code, const std::string& why) {
  throw ApiError(status, std::string("rpc error: code = ") + code + " desc = " + why);
}

std::string drawnId() {
  return std::string(cluster::drawNodeId().text());
}

void ObjectEdits::throwNoQuorum(const std::string& action,
                                const std::vector<cluster::NodeId>& silent) const {
  std::string names;
  for (const cluster::Node& each : nodes_.nodes()) {
    if (!each.up || std::find(silent.begin(), silent.end(), each.id) != silent.end())
      names.append(names.empty() ? "" : ", ").append(each.name);
  }
  std::string why = "cannot " + action + ": no quorum";
  if (!names.empty()) why += " (" + names + " unreachable)";
  throw ApiError(503, why + "; see \"docker node ls\"");
}

base::Task<> ObjectEdits::claimed(std::string what, std::string action,
                                  std::function<base::Task<>()> work) {
  std::string key = cluster::leaseOf(what), holder = drawnId();
  for (base::Time until = loop_.now() + patience;;) {
    cluster::ClaimResult claim = co_await claims_.claim(key, holder);
    if (claim.verdict == ClaimVerdict::granted) break;
    if (loop_.now() >= until) {
      if (claim.verdict == ClaimVerdict::unreachable) throwNoQuorum(action, {});
      throw ApiError(503, "cannot " + action + ": another change is in progress; try again");
    }
    co_await base::sleepFor(loop_, retryAfter);
  }
  std::exception_ptr fault;
  try {
    co_await work();
  } catch (...) {
    fault = std::current_exception();
  }
  claims_.release(key, holder);
  if (fault) std::rethrow_exception(fault);
}

base::Task<> ObjectEdits::create(std::string key, std::string value) {
  cluster::EditResult made = co_await objects_.createObject(key, std::move(value), true);
  if (made.verdict == EditVerdict::refused)
    refuse(400, "ResourceExhausted",
           "the object is larger than 1 MiB, or the cluster has too many objects");
  if (made.verdict != EditVerdict::done) throwNoQuorum("create " + objectInWords(key), made.silent);
  co_await spread_.untilAllKnow(std::move(key), made.index);
}

base::Task<> ObjectEdits::edit(std::string key, std::function<uint64_t()> index, Change change) {
  for (base::Time until = loop_.now() + patience;;) {
    uint64_t now = index();
    std::string value = change();
    cluster::EditResult edited = co_await objects_.editObject(key, now, std::move(value));
    if (edited.verdict == EditVerdict::done) {
      co_await spread_.untilAllKnow(key, edited.index);
      // Whoever asked goes by what we know.
      while (index() < edited.index) co_await base::sleepFor(loop_, base::milliseconds(1));
      co_return;
    }
    if (edited.verdict == EditVerdict::refused)
      refuse(400, "ResourceExhausted", "the object is larger than 1 MiB");
    if (edited.verdict == EditVerdict::unreachable || loop_.now() >= until)
      throwNoQuorum("update " + objectInWords(key), edited.silent);
    co_await base::sleepFor(loop_, retryAfter);
  }
}

base::Task<> ObjectEdits::erase(std::string key) {
  for (base::Time until = loop_.now() + patience;;) {
    const cluster::ObjectVersion* version = objects_.findObject(key);
    if (!version) co_return;
    cluster::EditResult erased = co_await objects_.eraseObject(key, version->index);
    if (erased.verdict == EditVerdict::done) break;
    if (erased.verdict == EditVerdict::unreachable || loop_.now() >= until)
      throwNoQuorum("remove " + objectInWords(key), erased.silent);
    co_await base::sleepFor(loop_, retryAfter);
  }
  co_await spread_.untilAllKnow(std::move(key), 0);
}

}  // namespace services
