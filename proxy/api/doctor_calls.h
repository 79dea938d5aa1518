#pragma once

// The routes of `docker drover doctor`.

#include "diagnosis/doctor.h"
#include "docker/local_engine.h"
#include "proxy/http/route.h"

namespace proxy {

class DoctorCalls {
 public:
  // `local` must outlive it.
  DoctorCalls(docker::LocalEngine& local, diagnosis::Doctor::Parts parts)
      : local_(local), doctor_(std::move(parts)) {}

  // GET /drover/doctor?node=
  base::Task<> report(Exchange& exchange, RouteMatch match);
  // GET /drover/v1/doctor, from another node
  base::Task<> nodeReport(Exchange& exchange, RouteMatch match);

 private:
  docker::LocalEngine& local_;
  diagnosis::Doctor doctor_;
};

}  // namespace proxy
