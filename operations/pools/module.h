#pragma once

// Builds and connects the classes of this folder.

#include "operations/monitoring/module.h"
#include "operations/pools/leader.h"
#include "operations/pools/worker.h"

namespace pools {

class Module {
 public:
  Module(catalog::Context& c, scheduler::Module& placement, orchestrator::Module& orchestrator,
         services::Module& services, storage::Module& storage, monitoring::Module& monitoring,
         providers::Module& providers, const scheduler::PlacementSettings& settings);

  // For doctor and `docker info`.
  std::vector<std::string> warnings() const;

  // For webhooks. `size` receives the present size, and its result is kept within the pool's
  // bounds. Returns the pool as the API shows it. Throws base::ApiError.
  base::Task<uint64_t> scale(std::string pool, std::function<uint64_t(uint64_t present)> size);
  bool exists(const std::string& pool) const { return site_.named(pool) != nullptr; }

  void setDns(std::function<Dns()> dns) { site_.dns = std::move(dns); }

 private:
  void poolChanged(const std::string& id, std::optional<Pool> pool);
  void addMetrics();

  Site site_;
  Worker worker_{site_};
  Leader leader_{site_};
  catalog::Controller controller_;
};

}  // namespace pools
