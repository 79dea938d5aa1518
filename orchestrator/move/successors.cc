#include "orchestrator/move/successors.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "docker/merge_json.h"
#include "docker/short_id.h"

namespace orchestrator {
namespace {

constexpr std::string_view replacedObjects = "replaced/", restartsObjects = "restarts/";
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
  controller_.spawn(tell(std::string(replacedObjects) + old, std::move(successor)));
}

void Successors::inheritRestarts(const std::string& old, const std::string& successor) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(old).entry;
  uint64_t count = inheritedRestarts(old) + (entry ? entry->second.restarts : 0);
  if (count > 0 && inheritedRestarts(successor) == 0)
    controller_.spawn(tell(std::string(restartsObjects) + successor, std::to_string(count)));
}

uint64_t Successors::inheritedRestarts(std::string_view id) const {
  const cluster::ObjectVersion* kept =
      parts_.objects.findObject(std::string(restartsObjects).append(id));
  return kept ? std::max<int64_t>(docker::wholeNumber(kept->value).value_or(0), 0) : 0;
}

base::Task<> Successors::tell(std::string key, std::string value) {
  cluster::EditResult noted = co_await parts_.objects.createObject(key, std::move(value), false);
  if (noted.verdict != cluster::EditResult::Verdict::done)
    parts_.log.debug("failed to save the history of a replaced container", {{"key", key}});
}

// Each of both may be the beginning of the other.
std::optional<std::string> Successors::next(std::string_view id) const {
  std::vector<std::string> found;
  std::string prefix = std::string(replacedObjects).append(docker::shortId(id));
  parts_.objects.eachObject(
      prefix, [&](const std::string& key, const cluster::ObjectVersion& version) {
        std::string_view old = std::string_view(key).substr(replacedObjects.size());
        bool isIt = old.starts_with(id) || id.starts_with(old);
        if (isIt && isId(version.value)) found.push_back(version.value);
      });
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
  parts_.objects.eachObject(replacedObjects,
                            [&](const std::string& key, const cluster::ObjectVersion& version) {
                              if (!parts_.index.find(version.value).entry && !find(version.value))
                                controller_.spawn(forget(key, version.index));
                            });
  parts_.objects.eachObject(restartsObjects,
                            [&](const std::string& key, const cluster::ObjectVersion& version) {
                              if (!parts_.index.find(key.substr(restartsObjects.size())).entry)
                                controller_.spawn(forget(key, version.index));
                            });
}

base::Task<> Successors::forget(std::string key, uint64_t version) {
  co_await parts_.loop.nextTurn();
  co_await parts_.objects.eraseObject(std::move(key), version);
}

}  // namespace orchestrator
