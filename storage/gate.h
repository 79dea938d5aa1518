#pragma once

// Delays requests for containers while storage works on them, and lets a container start only if
// this node has its volumes.

#include <set>
#include <string>

#include "docker/local_engine.h"
#include "storage/freezer.h"
#include "storage/jobs/writers.h"

namespace storage {

class Gate : public docker::ContainerGate {
 public:
  Gate(Site& site, const Writers& writers, Freezer& freezer);

  bool isActive() const override { return !site_.volumes.all().empty() || site_.pauses.isActive(); }
  base::Task<> admit(std::string object, Request request) override;

 private:
  base::Task<std::vector<std::string>> volumesOf(std::string container);
  base::Task<> awaitVolume(std::string name);
  bool isBusy(const Volume& volume) const;

  Site& site_;
  const Writers& writers_;
  Freezer& freezer_;
  // Volumes that have not failed over, as proved since this node last lacked a quorum.
  std::set<std::string> confirmed_;
};

}  // namespace storage
