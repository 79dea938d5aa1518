#include "workloads/apps/node_checks.h"

#include <algorithm>

#include "labels/routes.h"

namespace apps {
namespace {

void checkLoadBalancers(const Site& site, const Change& change, Plan& plan) {
  if (const std::string why = site.balancer.whyOutdated(); !why.empty())
    plan.needsForce.push_back("service " + change.name +
                              " has routes, but HAProxy cannot apply its configuration: " + why +
                              "; repair that, or deploy with --force");
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (node.up) continue;
    std::string warning = "node " + node.name +
                          " is down; if its host still runs, its load balancer keeps the previous "
                          "routes and passwords until its droverd is back";
    if (!std::ranges::contains(plan.warnings, warning)) plan.warnings.push_back(std::move(warning));
  }
}

void checkPausedNodes(const Site& site, const services::Service& service, Plan& plan) {
  for (const cluster::NodeView& node : site.context.nodes.nodeViews()) {
    if (node.record.availability != "pause" || node.status > cluster::Status::suspect) continue;
    for (const auto& [id, task] : site.services.directory.tasksOf(service.id)) {
      if (task.node != node.id.text() || !isLive(task)) continue;
      plan.needsForce.push_back("node " + node.name + " is paused, so it would keep its task of " +
                                "the global service " + service.asked.name +
                                "; activate or drain it, or deploy with --force");
      break;
    }
  }
}

}  // namespace

void checkNodesFollow(const Site& site, const Change& change, const std::string& spec,
                      const services::Service* running, Plan& plan) {
  if (labels::mayAskForRoutes(spec)) checkLoadBalancers(site, change, plan);
  if (running && running->asked.mode == services::Mode::global && change.restarts &&
      change.action == Change::Action::update)
    checkPausedNodes(site, *running, plan);
}

}  // namespace apps
