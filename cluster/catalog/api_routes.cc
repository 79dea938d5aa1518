#include "cluster/catalog/api_routes.h"

#include <stdexcept>

#include "base/api_error.h"
#include "clients/api/common.h"
#include "cluster/catalog/required_version.h"

namespace catalog {

ApiRoute ApiRoutes::completed(ApiRoute route) {
  if (route.target == Target::undeclared)
    throw std::logic_error(std::string(route.pattern) + " declares no target");
  if (const size_t mark = route.pattern.find('?'); mark != route.pattern.npos) {
    route.query = route.pattern.substr(mark + 1);
    route.pattern = route.pattern.substr(0, mark);
  }
  if (route.request && route.maxBody == 0) route.maxBody = defaultMaxBody;
  if (!route.response && route.responseMedia.empty() && route.status == 200) route.status = 204;
  return route;
}

void ApiRoutes::insert(ApiRoute route, Typed handler) {
  route.handler = [this, index = routes_.size(), handler = std::move(handler)](
                      const ApiRequest& request) { return serve(index, handler, request); };
  routes_.push_back(completed(std::move(route)));
}

base::Task<std::string> ApiRoutes::serve(size_t index, const Typed& handler,
                                         const ApiRequest& request) const {
  const ApiRoute& route = routes_[index];
  std::shared_ptr<void> body;
  if (route.request) body = route.request->make();
  if (body && route.unknownMembers == UnknownMembers::ignored) {
    base::readJson(base::parseJson(request.body), *route.request, body.get());
  } else if (body) {
    const bool warns = route.unknownMembers == UnknownMembers::reported;
    base::readRequest(request.body, *route.request, body.get(),
                      warns ? &request.warnings : nullptr);
  }

  if (route.target > Target::inBody && !request.principal.isAdmin()) {
    const auto guard = guards_.find(route.target);
    if (guard == guards_.end()) throw base::ApiError(403, "only an admin can use this route");
    base::Task<> check = guard->second(request.object);
    co_await check;
  }

  if (route.wireVersion != 0) {
    const cluster::Nodes& affected = route.isClusterWide ? nodes_.wholeCluster() : nodes_;
    const std::string why = whyUpgradeIsNeeded("this request", route.wireVersion, affected.nodes());
    if (!why.empty()) throw base::ApiError(409, why);
  }

  try {
    base::Task<std::string> response = handler(request, body.get());
    co_return co_await response;
  } catch (const base::TooManyRequests& error) {
    request.extras.status = error.status();
    request.extras.headers += "Retry-After: " + std::to_string(error.seconds) + "\r\n";
    co_return base::encodeJson(api::Error{error.what()});
  }
}

base::Task<std::string> ApiRoutes::respond(base::Task<> work) {
  co_await work;
  co_return std::string();
}

base::Task<std::string> ApiRoutes::asTask(std::string body) {
  co_return body;
}

base::Task<std::string> ApiRoutes::asTask(base::Task<> work) {
  co_await work;
  co_return "{}";
}

}  // namespace catalog
