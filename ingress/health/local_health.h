#pragma once

// The health of this node's own containers, as far as nodes check it and not their engine: has them
// checked while they run, and gives the verdict, which stands in lists and records from then on.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "cluster/records.h"
#include "docker/container_list_cache.h"
#include "docker/engine_state.h"
#include "ingress/health/observations.h"
#include "ingress/health/target.h"
#include "ingress/health/verdict.h"

namespace health {

class LocalHealth {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    docker::EngineState& state;
    docker::ContainerListCache& lists;
    cluster::Records& records;
    const Observations& observations;
    // The port of this host's address in the mesh by which others reach that one of a container; 0
    // as long as there is none.
    std::function<uint16_t(const std::string& container, uint16_t port)> meshPortOf;
    // Without one others ask a published port. With one that port may lead to any of a service.
    bool hasMesh = true;
  };
  // All must outlive it. Listens to the engine's events, and says in lists how containers are, from
  // now on.
  explicit LocalHealth(Parts parts);

  // The observations must follow the feed before, and it be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  // Reports that meshPortOf() may return something else.
  void meshPortsChanged();

 private:
  struct Own {
    uint64_t attempt = 0;  // to learn what is to be checked
    bool isChecked = true;
    Target target;
    Verdict verdict = Verdict::starting;
    base::Time startsUntil;
  };

  std::string healthOf(const docker::ListedContainer& entry) const;
  void event(std::string_view json);
  base::Task<> beginAll();
  void begin(const std::string& container);
  void end(const std::string& container);
  void inspectSoon(std::string container, uint64_t attempt);
  base::Task<> inspectAll();
  base::Task<> inspectLater(std::string container, uint64_t attempt);
  base::Task<> prepare(std::string container, uint64_t attempt);
  void haveChecked(const std::string& container, Own& own);
  void reconcile();
  void judge(const std::string& container);
  void tell(const std::string& container, const Own& own) const;

  Parts parts_;
  bool isIn_ = false;  // a cluster
  std::map<std::string, Own, std::less<>> own_;
  std::set<std::string> doubtful_;  // of which something new was observed
  uint64_t attempts_ = 0;
  std::deque<std::pair<std::string, uint64_t>> toInspect_;  // containers, and the attempt
  size_t inspecting_ = 0;                                   // at a time
  std::vector<cluster::NodeId> up_;                         // at the last look
  base::Timer soon_;
  catalog::Controller controller_;
};

}  // namespace health
