#pragma once

// Secrets and configs. Which of both a call is about its path says.

#include "proxy/api/local_api.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"
#include "workloads/services/store/data_edits.h"
#include "workloads/services/store/service_directory.h"

namespace proxy {

class DataCalls {
 public:
  // All must outlive it.
  DataCalls(LocalApi& local, const services::ServiceDirectory& directory,
            services::DataEdits& edits, const services::ServiceAccess& access)
      : local_(local), directory_(directory), edits_(edits), access_(access) {}

  base::Task<> list(Exchange& exchange, RouteMatch match);
  base::Task<> create(Exchange& exchange, RouteMatch match);
  base::Task<> inspect(Exchange& exchange, RouteMatch match);
  base::Task<> update(Exchange& exchange, RouteMatch match);
  base::Task<> remove(Exchange& exchange, RouteMatch match);

 private:
  base::Task<> admit(std::string spec, size_t replacedBytes) const;

  LocalApi& local_;
  const services::ServiceDirectory& directory_;
  services::DataEdits& edits_;
  const services::ServiceAccess& access_;
};

}  // namespace proxy
