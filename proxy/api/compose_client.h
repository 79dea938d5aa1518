#pragma once

// Recognizes requests from Compose, and the stop that it sends by mistake.
//
// When the create of a new container fails, Compose 5 can send the stop for the old one before it
// notices the failure, and then cancels that request. An engine would carry the stop out, so a
// misspelled label would take the application down.

#include <optional>

#include "base/http.h"
#include "base/loop.h"
#include "base/task.h"
#include "proxy/http/exchange.h"

namespace proxy {

bool isFromCompose(const base::Head& request);

class CancelledStops {
 public:
  explicit CancelledStops(base::Loop& loop) : loop_(loop) {}

  void createFailed(const Exchange& exchange);
  // Returns whether the client has cancelled this stop. It waits for that only just after a create
  // of Compose has failed.
  base::Task<bool> isCancelled(Exchange& exchange);

 private:
  base::Loop& loop_;
  std::optional<base::Time> failedAt_;
};

}  // namespace proxy
