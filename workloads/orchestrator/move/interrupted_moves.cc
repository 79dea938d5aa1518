// The part of ContainerMove that completes or undoes a move whose leader was lost.

#include <algorithm>
#include <optional>

#include "base/json.h"
#include "docker/heads.h"
#include "docker/protection.h"
#include "docker/status_text.h"
#include "labels/update_labels.h"
#include "workloads/orchestrator/model/healed.h"
#include "workloads/orchestrator/move/container_move.h"

namespace orchestrator {
namespace {

// What waits to take a place is left alone for so long after it was seen first.
constexpr base::milliseconds leftAfter(20'000);

// A move keeps a container's author, so a member's container is no successor of an admin's. The
// exception is an update by the image watch, whose new image may give the successor that author.
bool isForged(const catalog::ContainerIndex::Entry& successor, const std::string& name,
              const catalog::ContainerIndex::Entry* original) {
  if (!original) return false;
  const auto& old = original->second;
  const bool isUpdate = old.owner == successor.second.owner &&
                        catalog::findLabel(old.labels, labels::imageWatchLabel) &&
                        std::ranges::contains(old.names, name);
  return !isUpdate && catalog::findLabel(successor.second.labels, docker::authorLabel) &&
         !catalog::findLabel(old.labels, docker::authorLabel);
}

// Both are inspections by one engine. A container that runs is stopped after its successor exists.
bool hasEndedBefore(const std::string& old, const std::string& successor) {
  const rapidjson::Document json = base::parseJson(old);
  const std::string_view ended = base::text(base::child(json, "State"), "FinishedAt");
  return !conditionIn(old).running && !ended.empty() &&
         docker::parseTime(ended) <
             docker::parseTime(base::text(base::parseJson(successor), "Created"));
}

}  // namespace

base::Task<> ContainerMove::settle() {
  std::vector<LeftUnit> left = findLeft();
  for (LeftUnit& each : left) {
    std::string id = each.waiting.front().id, name = each.waiting.front().name.name;
    base::Status settled;
    try {
      settled = co_await cleanUp(std::move(each));
    } catch (const std::exception& failed) {
      settled = base::Status::failed(failed.what());
    }
    if (settled.ok()) {
      parts_.log.info("cleaned up after an interrupted move", {{"container", id}, {"name", name}});
    } else if (told_.insert(id).second) {
      parts_.log.warn("cannot clean up after an interrupted move, retrying",
                      {{"container", id}, {"name", name}, {"reason", settled.why()}});
    }
  }
}

// Those on nodes that are up, of which all have waited for too long.
std::vector<ContainerMove::LeftUnit> ContainerMove::findLeft() {
  std::vector<LeftUnit> found;
  std::map<std::string, Left> waiting;  // by id
  auto isOverdue = [&](const Left& each) {
    return parts_.loop.now() >= seenSince_.at(each.id) + leftAfter;
  };
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    const size_t before = waiting.size();
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      const std::vector<std::string>& names = entry->second.names;
      std::optional<catalog::MovingName> name;
      if (!names.empty()) name = catalog::parseMovingName(names.front());
      if (!name || (isHealed(*name) && !isPlaceTaken(entry->first, *name))) continue;
      if (isForged(*entry, name->name, parts_.index.find(name->shortId).entry)) continue;
      seenSince_.try_emplace(entry->first, parts_.loop.now());
      waiting.emplace(entry->first, Left{entry->first, node, names.front(), std::move(*name)});
    }
    if (!node.up || waiting.size() == before) continue;
    for (const Unit& unit : unitsOn(node.id, parts_.index, parts_.records, parts_.scheduler)) {
      LeftUnit left;
      for (const std::string& each : unit) {
        if (auto known = waiting.find(each); known != waiting.end())
          left.waiting.push_back(known->second);
      }
      left.hasArrived = left.waiting.size() < unit.size();
      if (!left.waiting.empty() && std::ranges::all_of(left.waiting, isOverdue))
        found.push_back(std::move(left));
    }
  }
  std::erase_if(seenSince_, [&](const auto& each) { return !waiting.contains(each.first); });
  std::erase_if(told_, [&](const std::string& each) { return !waiting.contains(each); });
  return found;
}

// It takes the place of one whose host was lost, which is not for us to settle (Healing).
bool ContainerMove::isHealed(const catalog::MovingName& name) const {
  return !parts_.store.list(healedKind, name.shortId).empty();
}

// Whether a third one has the name: of two that were made for one place, the other one.
bool ContainerMove::isPlaceTaken(const std::string& successor,
                                 const catalog::MovingName& name) const {
  std::vector<const catalog::ContainerIndex::Entry*> all = parts_.index.named(name.name);
  return std::any_of(all.begin(), all.end(), [&](const auto* each) {
    return each->first != successor && !each->first.starts_with(name.shortId);
  });
}

base::Task<base::Status> ContainerMove::cleanUp(LeftUnit unit) {
  Members members;             // of which both are there
  std::set<std::string> idle;  // old containers that did not run when they were edited
  bool areWell = true, isOneStopped = false;
  for (const auto& [successor, to, waiting, name] : unit.waiting) {
    catalog::Located old = co_await parts_.locator.find(catalog::Kind::container, name.shortId);
    if (!old.node && old.status != 404)
      co_return base::Status::failed(docker::errorMessage(old.body));
    catalog::NodeReply mine = co_await parts_.nodeClient.inspect(to, successor);
    if (mine.status != 200) co_return base::Status::failed(mine.why());
    if (isPlaceTaken(successor, name) && !conditionIn(mine.body).running) {
      base::Status removed = co_await remove(to, successor, waiting);
      if (!removed.ok()) co_return removed;
      continue;
    }
    Pair pair{name.name, name.shortId, old.node.value_or(to), successor, to};
    catalog::NodeReply its;
    if (old.node) its = co_await parts_.nodeClient.inspect(*old.node, name.shortId);
    if (!old.node || its.status == 404) {
      base::Status handed = co_await handName(std::move(pair));
      if (!handed.ok()) co_return handed;
      unit.hasArrived = true;
      continue;
    }
    if (its.status != 200) co_return base::Status::failed(its.why());
    pair.old = base::text(base::parseJson(its.body), "Id");
    members.push_back(memberOf(std::move(pair)));
    members.back().waiting = waiting;
    // An image update that stops first has not shown that its successor is ready.
    const bool isOnTrial = members.back().stopsFirst && members.back().from.id == to.id;
    if (isOnTrial && hasEndedBefore(its.body, mine.body)) idle.insert(members.back().old);
    areWell = areWell && !isOnTrial && isHealthy(mine.body);
    isOneStopped = isOneStopped || !conditionIn(its.body).running;
  }

  base::Status done;
  if (areWell && (unit.hasArrived || isOneStopped)) {
    done = co_await keepNames(members);
    if (done.ok()) done = co_await finish(members);
    co_return done;
  }
  if (isOneStopped && std::ranges::any_of(members, &Member::stopsFirst)) {
    // One that still runs may be in the namespaces that a stopped one had.
    for (Member& each : members) each.wasStopped = !idle.contains(each.old);
    done = co_await stopOld(members);
  }
  if (done.ok()) done = co_await goBack(members);
  co_return done;
}

}  // namespace orchestrator
