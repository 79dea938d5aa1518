#pragma once

// Coordinates a traffic check: it creates an overlay network, has each node start a test container
// on it and run the tests, and removes all of that again.

#include <memory>
#include <string>
#include <vector>

#include "operations/diagnosis/probe_containers.h"

namespace diagnosis {

class Traffic {
 public:
  // Both must outlive it.
  Traffic(catalog::Context& context, overlay::Module& overlay);

  // Each finding names its node. With `only`, that node is tested against a few others. If the
  // task is cancelled, the check still runs to its end and cleans up.
  base::Task<Findings> check(std::optional<cluster::Node> only);

 private:
  struct Participant {
    cluster::Node node;
    bool isTested = true;
    Probe probe = {};  // without an address if it has not started
    Findings found = {};
  };
  struct Run {
    std::vector<Participant> participants;
    Findings found;  // about the whole cluster
    bool isUnencrypted = false;
    bool isDone = false;
    base::Event done;
  };
  bool hasNetworkBesideMesh() const;
  static base::Task<Findings> findingsOf(std::shared_ptr<Run> state);
  base::Task<> run(std::shared_ptr<Run> state);
  base::Task<> runOn(std::string network, std::vector<Participant>& participants,
                     bool publishesPorts);
  base::Task<> start(std::string network, Participant& each);
  base::Task<> test(std::string network, Participant& each, const std::vector<Participant>& all);
  base::Task<> removeNetwork(std::string network, std::vector<cluster::Node> nodes);
  base::Task<> removeContainer(std::string network, cluster::Node node);
  base::Task<> removeLeftovers();
  base::Task<std::string> call(cluster::Node node, std::string step, std::string request);
  uint16_t unusedPort() const;

  catalog::Context& context_;
  overlay::Module& overlay_;
  ProbeContainers containers_;
  base::Scope runs_;
};

}  // namespace diagnosis
