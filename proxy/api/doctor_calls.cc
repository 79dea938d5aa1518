#include "proxy/api/doctor_calls.h"

#include "docker/query.h"
#include "proxy/http/respond.h"

namespace proxy {

base::Task<> DoctorCalls::report(Exchange& exchange, RouteMatch match) {
  std::string node = docker::parseQuery(match.query).value("node");
  const std::string body = co_await doctor_.report(std::move(node));
  co_await sendJson(exchange, 200, local_.commonHeaders(), body);
}

base::Task<> DoctorCalls::nodeReport(Exchange& exchange, RouteMatch) {
  const std::string body = co_await doctor_.nodeReport();
  co_await sendJson(exchange, 200, local_.commonHeaders(), body);
}

}  // namespace proxy
