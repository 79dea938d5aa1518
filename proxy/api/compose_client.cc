#include "proxy/api/compose_client.h"

namespace proxy {
namespace {

constexpr base::milliseconds stopFollowsWithin(2'000), cancelFollowsWithin(500);

}  // namespace

bool isFromCompose(const base::Head& request) {
  return request.find("User-Agent").value_or("").contains("compose");
}

void CancelledStops::createFailed(const Exchange& exchange) {
  if (isFromCompose(exchange.request())) failedAt_ = loop_.now();
}

base::Task<bool> CancelledStops::isCancelled(Exchange& exchange) {
  if (!failedAt_ || loop_.now() > *failedAt_ + stopFollowsWithin ||
      !isFromCompose(exchange.request()))
    co_return false;
  bool hasEnded = false;
  const std::function<void()> end = [&hasEnded] { hasEnded = true; };
  const base::Stream::Watch watch(*exchange.stream, end, end);
  co_await base::sleepFor(loop_, cancelFollowsWithin);
  co_return hasEnded;
}

}  // namespace proxy
