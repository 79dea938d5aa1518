#pragma once

// Finds containers and judges each by itself, without the objects that it depends on. A container's
// configuration and mounts never change, so its verdict is kept until the rules do.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access/allowlist/inspections.h"
#include "cluster/catalog/context.h"
#include "workloads/orchestrator/move/successors.h"

namespace proxy {

// An object whose protection extends to another one.
struct Dependency {
  enum class Kind {
    container,      // any reading of a name
    containerId,    // exactly one container
    network,        // any reading of a name
    volume,         // on any node
    mountedVolume,  // the same, when its inspection has been judged
    service,
    secret,
    config,
    group,  // a Compose project or a stack
  };

  Kind kind = Kind::container;
  std::string name;

  auto operator<=>(const Dependency&) const = default;
};

struct Finding {
  std::string why;  // the object itself is protected; otherwise empty
  std::vector<Dependency> dependencies = {};

  // Takes over the verdict on an object that `subject` names, and the groups in its labels.
  void add(const std::string& subject, const allowlist::Verdict& verdict,
           const std::map<std::string, std::string>& labels);
};

class ContainerVerdicts {
 public:
  // Both must outlive it.
  ContainerVerdicts(catalog::Context& c, const orchestrator::Successors& successors);
  ContainerVerdicts(const ContainerVerdicts&) = delete;
  ContainerVerdicts& operator=(const ContainerVerdicts&) = delete;

  struct Judged {
    std::string id;
    Finding finding;
    std::vector<std::string> networks;     // unlike the rest, these can change
    std::vector<std::string> bookkeeping;  // the keys of droverd's own labels
    uint64_t version = 0;                  // of its record
  };
  // Returns the container that a handler would act on. Throws base::ApiError with the status that
  // the handler would send, such as 404.
  base::Task<Judged> resolve(std::string name);
  // Returns the IDs of all containers that the name can mean.
  base::Task<std::vector<std::string>> readings(std::string name);
  // Uses the container's published spec if its node is down. The finding is empty if it is gone.
  base::Task<Judged> byId(std::string id);
  // Returns whether the published spec fails the allow-list; false if there is none yet.
  bool specIsRefused(const std::string& id);
  // Returns the IDs of the containers in a group, or of those that mount a volume.
  std::vector<std::string> containersOf(const Dependency& object) const;

 private:
  const Judged* cached(const std::string& id, bool mustBeCurrent) const;
  base::Task<Judged> judge(cluster::Node node, std::string inspection);
  base::Task<allowlist::Verdict> judgeOn(cluster::Node node, const std::string& inspection);
  base::Task<> addVolume(cluster::Node node, std::string name, Finding& finding);
  Judged judgeBySpec(const catalog::ContainerIndex::Entry& entry) const;
  void forget(const std::string& id);

  catalog::Context& c_;
  const orchestrator::Successors& successors_;
  std::map<std::string, Judged> judged_;      // by ID
  std::map<std::string, bool> refusedSpecs_;  // by ID
  std::map<cluster::NodeId, allowlist::EngineDefaults> defaults_;
  uint64_t rulesRevision_ = 0;
  allowlist::Rules rules_;                                   // by which those were judged
  std::map<Dependency, std::set<std::string>> members_;      // container IDs, by group or volume
  std::map<std::string, std::vector<Dependency>> groupsOf_;  // the reverse
};

}  // namespace proxy
