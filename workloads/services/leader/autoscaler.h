#pragma once

// Has services choose by themselves how many tasks they have, as the label io.drover.autoscale
// says: by what their tasks use on average. The rule is that of Kubernetes ("Horizontal Pod
// Autoscaling", Algorithm details): as many as bring the average to what is asked for, at once if
// that is more, and if it is fewer once that has held for a while. Only the node that drives
// services does this.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "labels/autoscale.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/service_edits.h"

namespace services {

// What tasks use on average, in percent of what they may.
struct Usage {
  double cpu = 0, memory = 0;
};
// Of how many tasks that would be as asked for, if there are `present`. Pure.
uint64_t wantedTasks(const labels::Autoscale& asked, uint64_t present, const Usage& usage);

class Autoscaler {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    const catalog::Locator& locator;
    ServiceDirectory& directory;
    ServiceEdits& edits;
  };
  // All must outlive it.
  explicit Autoscaler(Parts parts);

 private:
  // What a container has used up to then.
  struct Sample {
    base::Time at;
    uint64_t cpu = 0;  // nanoseconds
    double memory = 0;
  };
  struct Scaled {
    base::Time next;
    std::map<std::string, Sample> samples;                // by container
    std::vector<std::pair<base::Time, uint64_t>> wanted;  // lately
  };
  void reconcile();
  base::Task<> measure(std::string service);
  void decide(const Service& service, Scaled& scaled, const Usage& usage);
  base::Task<> scale(std::string service, uint64_t replicas);

  Parts parts_;
  std::map<std::string, Scaled> scaled_;  // by service
  catalog::Controller controller_;
};

}  // namespace services
