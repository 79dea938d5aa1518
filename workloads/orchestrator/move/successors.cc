#include "workloads/orchestrator/move/successors.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/status.h"
#include "docker/merge_json.h"
#include "docker/short_id.h"

namespace orchestrator {
namespace {

constexpr auto replacedKind = catalog::textKind("replaced/"),
               restartsKind = catalog::textKind("restarts/");
constexpr base::milliseconds cleanUpEvery(60'000);
// One that moved more often is not followed to its end.
constexpr int mostFollowed = 100;

bool isId(std::string_view text) {
  return text.size() >= docker::shortIdSize && text.size() <= 64 &&
         text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace

Successors::Successors(Parts parts)
    : parts_(parts),
      controller_(parts_,
                  {.name = "successors",
                   .runsOn = catalog::RunsOn::leader,
                   .resync = cleanUpEvery,
                   .grace = cleanUpEvery,
                   .wakesOnNodes = false},
                  [this] { reconcile(); }) {}

void Successors::note(const std::string& old, std::string successor) {
  controller_.spawn(
      logFailure(parts_.store.create(replacedKind, old, successor, catalog::Wait::quorum)));
}

base::Task<> Successors::save(std::string old, std::string successor) {
  if (next(old)) co_return;
  co_await logFailure(parts_.store.create(replacedKind, old, successor, catalog::Wait::quorum));
}

void Successors::inheritRestarts(const std::string& old, const std::string& successor) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(old).entry;
  uint64_t count = inheritedRestarts(old) + (entry ? entry->second.restarts : 0);
  if (count > 0 && inheritedRestarts(successor) == 0)
    controller_.spawn(logFailure(parts_.store.create(restartsKind, successor, std::to_string(count),
                                                     catalog::Wait::quorum)));
}

uint64_t Successors::inheritedRestarts(std::string_view id) const {
  const std::string count = parts_.store.get(restartsKind, id).value_or("0");
  return std::max<int64_t>(docker::wholeNumber(count).value_or(0), 0);
}

base::Task<> Successors::logFailure(base::Task<> write) {
  const base::Status status = co_await base::statusOf(std::move(write));
  if (!status.ok())
    parts_.log.debug("failed to save the history of a replaced container",
                     {{"reason", status.why()}});
}

// Each of both may be the beginning of the other.
std::optional<std::string> Successors::next(std::string_view id) const {
  std::vector<std::string> found;
  for (const auto& [old, successor] : parts_.store.list(replacedKind, docker::shortId(id))) {
    if ((old.starts_with(id) || id.starts_with(old)) && isId(successor)) found.push_back(successor);
  }
  return found.size() == 1 ? std::optional(std::move(found.front())) : std::nullopt;
}

std::optional<std::string> Successors::find(std::string_view object) const {
  if (!isId(object)) return std::nullopt;
  std::optional<std::string> id(object);
  for (int moves = 0; moves < mostFollowed; moves++) {
    id = next(*id);
    if (!id || parts_.index.find(*id).entry) return id;
  }
  return std::nullopt;
}

// Deletes the entries of containers that no node reports any longer.
void Successors::reconcile() {
  auto isReporting = [](const cluster::Node& node) { return node.up && node.complete; };
  if (!parts_.leadership.isSynced(base::Time::max(), isReporting)) return;
  for (const auto& [old, successor] : parts_.store.list(replacedKind)) {
    if (!parts_.index.find(successor).entry && !find(successor))
      controller_.spawn(logFailure(parts_.store.erase(replacedKind, old, catalog::Wait::quorum)));
  }
  for (const auto& [id, count] : parts_.store.list(restartsKind)) {
    if (!parts_.index.find(id).entry)
      controller_.spawn(logFailure(parts_.store.erase(restartsKind, id, catalog::Wait::quorum)));
  }
}

}  // namespace orchestrator
