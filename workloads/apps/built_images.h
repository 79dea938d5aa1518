#pragma once

// Gives built images their final names, and keeps them on two nodes, because no registry has them.
// The functions throw base::ApiError.

#include <string>
#include <vector>

#include "cluster/catalog/disk_space.h"
#include "workloads/apps/model/stack.h"
#include "workloads/apps/site.h"
#include "workloads/orchestrator/module.h"

namespace apps {

class BuiltImages {
 public:
  // Both must outlive it.
  BuiltImages(Site site, orchestrator::Module& orchestrator)
      : site_(site), orchestrator_(orchestrator) {}

  struct Result {
    std::string tag;               // the temporary one
    std::vector<std::string> ids;  // one of which the image has, unless a member has moved the tag
    bool isAdmins = false;
  };
  // Replaces the temporary tag with the hash of the image's content.
  base::Task<BuiltImage> name(cluster::Node node, Result result);
  // The same for an image that a client has built on any node.
  base::Task<BuiltImage> adopt(std::string tag, bool isAdmins);

  // Copies the image to the nodes that run the service, or else to the other node with the most
  // free space.
  base::Task<> secure(std::string image, std::string service);
  // Copies an image that only one node has to another one. It tries no node that the copy might
  // fill up.
  base::Task<> restoreSecondCopy(std::string image);
  // Makes one of two copies on disks that are not full. Returns false if they exist, or if the
  // nodes lack the space to make them.
  base::Task<bool> copyToNodeWithRoom(std::string image);
  // Refuses specs with a built image that no node has.
  base::Task<> requireAll(StackSpecs specs);

 private:
  catalog::DiskSpace spaceOf(const cluster::Node& node) const;
  std::vector<cluster::Node> byFreeSpace(std::vector<cluster::Node> nodes) const;  // the most first
  base::Task<catalog::NodeReply> inspect(cluster::Node node, const std::string& image) const;
  base::Task<base::Result<int64_t>> sizeOn(cluster::Node node, std::string image) const;
  base::Task<catalog::Locator::Holders> holdersOf(const std::string& image) const;
  base::Task<> copy(std::string image, cluster::Node from, cluster::Node to, std::string& error,
                    size_t& copies);

  Site site_;
  orchestrator::Module& orchestrator_;
};

}  // namespace apps
