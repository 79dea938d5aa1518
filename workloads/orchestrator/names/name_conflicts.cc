#include "workloads/orchestrator/names/name_conflicts.h"

#include <algorithm>
#include <tuple>

#include "base/fault.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds nameSettled(1'000);
constexpr base::milliseconds judgeAgain(10'000);

}  // namespace

NameConflicts::NameConflicts(base::Loop& loop, catalog::NodeClient nodeClient,
                             const cluster::Nodes& nodes, const catalog::ContainerIndex& index,
                             const catalog::Restrictions& restrictions, base::Log& log)
    : loop_(loop),
      nodeClient_(nodeClient),
      nodes_(nodes),
      index_(index),
      restrictions_(restrictions),
      log_(log),
      tasks_(base::tellFaults(log, "name conflicts")) {}

bool NameConflicts::hasConflict(const std::string& name) const {
  const std::vector<const catalog::ContainerIndex::Entry*> places = index_.named(name);
  return places.size() > 1 && std::ranges::any_of(places, [this](const auto* each) {
           return each->second.owner == nodes_.self();
         });
}

// Returns this node's containers that have to be renamed.
std::vector<std::string> NameConflicts::losers(
    const std::string& name, const std::map<std::string, bool>& isProtected) const {
  std::vector<std::string> ids;
  std::vector<const catalog::ContainerIndex::Entry*> places = index_.named(name);
  if (places.size() < 2) return ids;
  const auto rank = [&isProtected](const catalog::ContainerIndex::Entry* each) {
    const bool isOpen = !isProtected.contains(each->first) || !isProtected.at(each->first);
    return std::tuple(isOpen, each->second.created, each->first);
  };
  const catalog::ContainerIndex::Entry* keeper = std::ranges::min(places, {}, rank);
  for (const catalog::ContainerIndex::Entry* each : places) {
    if (each != keeper && each->second.owner == nodes_.self()) ids.push_back(each->first);
  }
  return ids;
}

void NameConflicts::follow(catalog::RecordFeed& feed) {
  feed.on(catalog::containerKind,
          {[this](const catalog::FedRecord<catalog::ContainerFacts>& record) {
            if (index_.wasRemoved(record.name)) return;
            if (const catalog::ContainerIndex::Entry* entry = index_.find(record.name).entry)
              settle(entry->second.names);
          }});
}

void NameConflicts::settle(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (!hasConflict(name) || !settling_.insert(name).second) continue;
    tasks_.spawn(settleLater(name));
  }
}

base::Task<> NameConflicts::settleLater(std::string name) {
  co_await base::sleepFor(loop_, nameSettled);
  std::map<std::string, bool> isProtected;
  while (restrictions_.hasDeployers && restrictions_.protectedObjects && hasConflict(name)) {
    std::vector<std::string> ids;
    for (const catalog::ContainerIndex::Entry* each : index_.named(name))
      ids.push_back(each->first);
    isProtected = co_await restrictions_.protectedObjects->areProtected(std::move(ids));
    const auto isJudged = [&](const auto* each) { return isProtected.contains(each->first); };
    if (std::ranges::all_of(index_.named(name), isJudged)) break;
    co_await base::sleepFor(loop_, judgeAgain);
  }
  settling_.erase(name);
  for (const std::string& id : losers(name, isProtected)) co_await giveWay(id, name);
}

base::Task<> NameConflicts::giveWay(std::string id, std::string name) {
  std::string other = name + "_" + id.substr(0, 12);
  cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply reply = co_await nodeClient_.rename(std::move(here), id, other);
  if (reply.done) {
    log_.warn("two containers had the same name, renamed one of them",
              {{"name", name}, {"container", id}, {"renamed", other}});
  } else {
    log_.warn("cannot resolve a name conflict of two containers",
              {{"name", name}, {"container", id}, {"reason", reply.why()}});
  }
}

}  // namespace orchestrator
