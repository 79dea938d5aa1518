// The part of TaskPlacement that chooses the node of a scheduled job with bind mounts.

#include <algorithm>
#include <functional>

#include "workloads/services/leader/task_placement.h"
#include "workloads/services/leader/volume_groups.h"
#include "workloads/services/plan/run_ties.h"
#include "workloads/services/plan/unplaced.h"
#include "workloads/services/spec/constraint.h"
#include "workloads/services/spec/shared_directory.h"

namespace services {
namespace {

DirectoryUser directoryUserOf(const Service& service, std::string node, const VolumeHomes& homes) {
  DirectoryUser user{service.asked.name, DirectoryUser::Kind::service,
                     hostDirectoriesOf(service.spec), std::move(node)};
  if (isJob(service.asked.mode)) user.kind = DirectoryUser::Kind::step;
  if (service.asked.isScheduled) user.kind = DirectoryUser::Kind::scheduled;
  Task slot;
  slot.slot = 1;
  const TaskVolumes volumes = homes.localVolumesOf(service, slot);
  user.isPinned = !volumes.single.empty() || !service.asked.constraints.empty();
  if (user.node.empty() && service.asked.isScheduled && !volumes.single.empty())
    user.node = homes.find(volumes.single.front(), nullptr, {}).node;
  bool isSpread = isGlobal(service.asked.mode);
  // Replicas on several nodes have their directories on shared storage.
  for (; service.asked.replicas > 1 && slot.slot <= service.asked.replicas; slot.slot++) {
    const std::string home = homes.bindHomeOf(service, slot, volumes);
    isSpread = isSpread || (!home.empty() && home != user.node);
  }
  if (isSpread) user.node.clear();
  if (isSpread || (user.node.empty() && !service.asked.isScheduled))
    user.spreadBy = service.asked.constraints;
  return user;
}

// Of a node that is down or starting, only the name and the ID are sure to be known.
labels::Policy namesOnly(labels::Policy policy) {
  std::erase_if(policy.constraints, [](const labels::Rule& each) {
    return each.field != "node.name" && each.field != "node.id";
  });
  return policy;
}

std::vector<DirectoryWriter> onNodes(std::vector<DirectoryWriter> writers,
                                     const std::set<std::string>& nodes) {
  std::erase_if(writers, [&nodes](const auto& each) { return !nodes.contains(each.node); });
  return writers;
}

}  // namespace

// A scheduled job has no running task that would keep it on its node. On another node it would
// succeed with the wrong directory, and stay there. Returns neither a node nor a reason if it is
// tied to no node that its constraints allow.
TaskPlacement::Choice TaskPlacement::chooseForRun(const Service& service, const Task& task,
                                                  labels::Policy policy, const std::string& home,
                                                  const std::string& volumeHome) {
  std::vector<DirectoryUser> users;
  for (const Service* each : siblingsOf(service, directory_))
    users.push_back(directoryUserOf(*each, nodeOf(*each), homes_));
  RunTies ties = runTiesOf(hostDirectoriesOf(service.spec), users);
  const labels::Policy own = withConstraints({}, service.asked.constraints),
                       ownNames = namesOnly(own);
  if (!std::ranges::all_of(ownNames.constraints, labels::isNegative)) ties.constraints.clear();
  policy = withConstraints(std::move(policy), ties.constraints);
  const std::set<std::string> allowed = scheduler_.fitting(own).keeping;
  const std::set<std::string> named = scheduler_.fitting(ownNames).keeping;
  const std::set<std::string> kept =
      scheduler_.fitting(namesOnly(withConstraints(own, ties.constraints))).keeping;

  std::vector<DirectoryWriter> writers = onNodes(ties.sources, named);
  if (writers.empty()) {
    writers = onNodes(onNodes(ties.fixedPeers, allowed), kept);
    // Jobs that save different volumes to one path each have that directory on their own node.
    std::erase_if(writers, [&](const DirectoryWriter& each) {
      const Service* peer = directory_.service(each.service).object;
      return peer && homes_.mountsApplicationVolume(*peer, each.node) &&
             homes_.mountsApplicationVolume(service, volumeHome);
    });
  }
  const auto apart =
      std::ranges::adjacent_find(writers, std::not_equal_to(), &DirectoryWriter::node);
  if (apart != writers.end()) {
    const auto describe = [this](const DirectoryWriter& each) {
      return each.service + " writes " + each.directory + " on node " + homes_.nameOf(each.node);
    };
    return {"", "the job's directories are on different nodes: " + describe(apart[0]) + ", and " +
                    describe(apart[1]) +
                    "; run them on one node, or give the job a constraint on node.hostname"};
  }

  const bool isTied = !writers.empty();
  std::string node = isTied ? writers.front().node : "";
  if (node.empty() && volumeHome.empty()) {
    writers = onNodes(onNodes(ties.freePeers, allowed), kept);
    if (!writers.empty()) node = writers.front().node;
    if (kept.contains(home)) node = home;
  }
  if (node.empty() && ties.constraints.empty()) return {};
  const bool mayFollow = volumeHome.empty() && !isTied && !ties.constraints.empty();
  if (node.empty()) node = volumeHome;
  if (node.empty()) return chooseAnyNode(service, task, policy, true);
  const scheduler::Placement placement = placeOn(service, task, policy, node);
  if (!placement.candidates.empty()) return {node};
  // A node that is down is rejected for that, before its labels are examined.
  const scheduler::Rejection* rejection = rejectionOf(node, placement);
  if (mayFollow && rejection && rejection->filter == "constraint")
    return chooseAnyNode(service, task, policy, true);
  return {"", "waiting for node " + homes_.nameOf(node) + ", which has the job's bind mount and " +
                  obstacleOn(node, placement)};
}

}  // namespace services
