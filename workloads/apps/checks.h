#pragma once

// Checks the specs of a stack against the cluster, before anything is written.

#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/request.h"
#include "workloads/apps/stacks.h"

namespace apps {

class Checks {
 public:
  // All must outlive it.
  Checks(Site site, const Stacks& stacks, scheduler::Scheduler& scheduler)
      : site_(site), stacks_(stacks), scheduler_(scheduler) {}

  // Pins each image to the digest that its registry has. An image that is not looked up, or whose
  // lookup fails, keeps the digest with which it runs. Throws base::ApiError if a stack that runs
  // would get an image that can be found nowhere, or if a pin would replace an admin's build. The
  // arguments must outlive the task.
  base::Task<> resolveImages(const Stack& stack, const DeployRequest& request, StackSpecs& wanted,
                             Plan& plan);

  // Gives each service with a loopback port a constraint on its node, which is this one at first.
  // Throws base::ApiError if a service would newly depend on a drained or paused node.
  void pinLoopbackPorts(StackSpecs& wanted, Plan& plan) const;

  // Throws base::ApiError if the plan's changes could not be applied. Otherwise it adds warnings,
  // and says which services fit on no node. The arguments must outlive the task.
  // The containers of the Compose project `absentProject` do not count.
  base::Task<> check(const StackSpecs& wanted, const StackSpecs& live, bool liftsProtection,
                     Plan& plan, std::string absentProject);

 private:
  std::string loopbackNodeOf(const std::string& stack, const std::string& name,
                             const JsonEdit& spec) const;
  void refuseInactivePin(const std::string& name, const std::string& node) const;
  bool runsOtherImage(const std::string& name, const std::string& imageId) const;
  void markRebuiltImage(const std::string& name, const JsonEdit& running, JsonEdit& spec,
                        ResolveImages mode) const;
  void warnOfReplacedImage(const std::string& name, const std::string& running,
                           const std::string& wanted, Plan& plan) const;
  void checkData(const StackSpecs& wanted, const StackSpecs& live) const;
  void checkReferences(const std::string& spec, const StackSpecs& wanted) const;
  void checkExternalVolumes(const std::string& text, const services::Service* running,
                            Plan& plan) const;
  // Returns the home of the service's volumes, whose node is empty if they bind it to none.
  services::VolumeHomes::Home checkVolumeNodes(const services::Service& service, Plan& plan) const;
  void checkSplitVolumes(const services::Service& service, const services::Service* running,
                         const StackSpecs& wanted, Plan& plan);
  void checkNewVolumesBesideBind(const services::Service& service, const StackSpecs& wanted,
                                 Plan& plan);
  bool createsVolumesOn(const services::Service& service, const std::string& node,
                        const std::string& first);
  void checkLastReplica(const services::Service& service, const services::Service& running,
                        Plan& plan) const;
  std::map<std::string, labels::Resources> freedReservations(const Plan& plan) const;
  std::string whyNoSuccessor(const services::Service& service,
                             const services::VolumeHomes::Home& volumes, const Plan& plan);
  void checkSuccessor(const services::Service& service, const services::Service& running,
                      const services::VolumeHomes::Home& volumes, Plan& plan);
  // `added` is the service's reservation, and those of earlier services with volumes on its node.
  void requireRoomAfterConversion(const services::Service& service,
                                  const services::VolumeHomes::Home& volumes,
                                  labels::Resources added, const std::string& project);
  void warnOfUnplacedBind(const services::Service& service, Plan& plan) const;
  void checkPorts(const StackSpecs& wanted, const StackSpecs& live) const;
  std::string whyUnplaced(const services::Service& service, bool isNew, std::string onlyNode = {},
                          const labels::Resources& added = {});

  Site site_;
  const Stacks& stacks_;
  scheduler::Scheduler& scheduler_;
};

bool isInCluster(const catalog::Locator& locator, const std::string& image);
// Returns the tag that the service names, with the digest that its tasks run. Returns an empty
// string if it names a digest already, or if none is known.
std::string pinOfRunningImage(const Site& site, const services::Service& service);
// Brings the image to those of the nodes that are up and lack it. Throws base::ApiError.
base::Task<> fetchOnNodes(Site site, std::set<std::string> nodeIds, std::string image,
                          std::string auth);

// Throws base::ApiError if the spec's routes would take a site down. Returns why it needs --force
// if it would share a route with another stack, or an empty string.
std::string checkRoutes(const Site& site, const Stacks& stacks, const std::string& stack,
                        const services::ServiceSpec& spec, const services::Service* running);

// Throws base::ApiError if the service is protected against this action: "update" or "remove".
void guardService(const services::Service& service, std::string_view action);

}  // namespace apps
