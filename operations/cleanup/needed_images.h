#pragma once

// Which images the cluster still needs, and where their copies are, according to the records.

#include <map>
#include <set>
#include <string>

#include "operations/cleanup/copies.h"
#include "operations/cleanup/disk_use.h"
#include "workloads/apps/stacks.h"

namespace cleanup {

using KeptCopies = std::map<cluster::NodeId, std::set<std::string>>;  // IDs of images
using Needs = std::map<std::string, std::string>;  // by an image's content, what needs it

class NeededImages {
 public:
  // All must outlive it.
  NeededImages(const catalog::Context& c, const services::ServiceDirectory& services,
               const apps::Stacks& stacks, const DiskUse& disk)
      : c_(c), services_(services), stacks_(stacks), disk_(disk) {}

  // Throws like ofServices().
  Inventory inventory() const;
  // The images of the current and previous spec of each service, and of each stored revision.
  // Throws base::ApiError while the content of a revision has not arrived.
  Needs ofServices() const;
  // The same by name, as the specs have it.
  std::map<std::string, std::string> namesOfServices() const;
  // The images of containers, also on nodes that are down.
  Needs ofContainers() const;
  // The copies that a prune must leave for the services.
  KeptCopies copiesToKeep() const;

 private:
  void addReference(const std::string& image, const std::string& reason, Needs& needs) const;
  std::string contentOf(const std::string& id) const;

  const catalog::Context& c_;
  const services::ServiceDirectory& services_;
  const apps::Stacks& stacks_;
  const DiskUse& disk_;
  // The names of images, by the ID of a revision's content, which never changes.
  mutable std::map<std::string, std::set<std::string>> revisions_;
};

}  // namespace cleanup
