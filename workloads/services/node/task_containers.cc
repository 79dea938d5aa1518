#include "workloads/services/node/task_containers.h"

#include <utility>
#include <vector>

#include "docker/registry_auth.h"
#include "labels/decode.h"
#include "workloads/services/spec/sidekicks.h"

namespace services {

base::Task<orchestrator::CreateAttempt> createContainers(orchestrator::ContainerCreate& creation,
                                                         PlacedTask task) {
  orchestrator::CreateAttempt own;
  base::Result<std::vector<UnitMember>> unit = unitOf(task.request);
  if (!unit.ok()) {
    own.refuse("label", unit.why());
    co_return own;
  }
  for (UnitMember& each : unit.value()) {
    labels::Policy policy = each.isMain ? task.policy : labels::decode(each.request).policy;
    scheduler::Scheduler::Reservation reservation;
    if (each.isMain) reservation = std::move(task.reservation);
    std::string auth;
    if (task.sharesAuth ||
        docker::registryOf(policy.image) == docker::registryOf(task.policy.image))
      auth = task.auth;
    orchestrator::CreateAttempt made = co_await creation.createPlaced(
        std::move(policy), std::move(each.request), each.name, task.node, std::move(reservation),
        std::move(auth), task.term);
    // The driver before may have made it.
    bool isThere = !each.isMain && made.refusedBy.empty() && made.reply.status == 409;
    if (!made.isDone() && !isThere) co_return made;
    if (each.isMain) own = std::move(made);
  }
  co_return own;
}

base::Task<catalog::NodeReply> startContainers(catalog::NodeClient nodeClient, cluster::Node node,
                                               std::string request, std::string container) {
  std::vector<std::string> all;
  base::Result<std::vector<UnitMember>> unit = unitOf(request);
  if (unit.ok()) {
    for (const UnitMember& each : unit.value()) all.push_back(each.isMain ? container : each.name);
  } else {
    all.push_back(container);
  }
  catalog::NodeReply reply;
  for (const std::string& each : all) {
    reply = co_await nodeClient.start(node, each);
    if (!reply.done) break;
  }
  co_return reply;
}

}  // namespace services
