#pragma once

// Checks the containers that this node is to check, its own and others', and tells what it finds:
// a record when it changes its mind, not one for each probe.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cluster/catalog/controller.h"
#include "cluster/records.h"
#include "ingress/health/check.h"
#include "ingress/health/observations.h"
#include "ingress/health/verdict.h"
#include "labels/health_check.h"

namespace health {

class Observer {
 public:
  struct Parts : catalog::Runtime {
    cluster::Records& records;
    // Another node's address in the mesh; empty: none.
    std::function<std::string(const cluster::NodeId& node)> addressOf;
  };
  // All must outlive it.
  explicit Observer(Parts parts);
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  // What this node has seen of a container up to its last probe; nothing if it does not check it.
  std::optional<Observation> latest(const std::string& container) const;
  // `told`, as records have it, brought up to date by asking those observers and the container's
  // node. One that takes more than a quarter of a second keeps what it told.
  base::Task<Observations::ByNode> askLatest(std::string container, cluster::NodeId owner,
                                             Observations::ByNode told) const;

  struct Counts {
    uint64_t passed = 0, failed = 0;
  };
  const Counts& counts() const { return counts_; }
  size_t size() const { return watches_.size(); }

 private:
  // One container that is checked from here.
  struct Watch {
    Watch(const cluster::NodeId& of, Check asked, labels::HealthCheck how, bool isKnown,
          base::Scope::OnFault onFault);
    Observation observation() const;
    const cluster::NodeId owner;
    const Check check;
    const labels::HealthCheck how;
    Opinion opinion;
    std::vector<Finding> findings;
    base::Scope task;
  };

  void learn(const catalog::FedRecord<Check>& record);
  void end(const std::string& container);
  base::Task<> observe(const std::string& container, Watch& watch);
  // Address and port; empty or 0 if there is no way.
  std::pair<std::string, uint16_t> whereToAsk(const Watch& watch) const;
  base::Task<Finding> look(const Watch& watch);
  base::Task<bool> reaches(cluster::NodeId node);
  base::milliseconds pause(const std::string& container, const Watch& watch);
  void tell(const std::string& container, const Watch& watch);

  Parts parts_;
  std::map<std::string, std::unique_ptr<Watch>> watches_;  // by container
  size_t underWay_ = 0;                                    // probes
  Counts counts_;
};

}  // namespace health
