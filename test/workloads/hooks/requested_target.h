#pragma once

#include "base/api_error.h"
#include "workloads/hooks/target.h"

// Reads the body of POST /drover/notifications as the route does.
inline base::Result<hooks::Target> requestedTarget(std::string_view body) {
  try {
    return hooks::parseTarget(base::decodeRequest<api::NewNotificationTarget>(body));
  } catch (const base::ApiError& error) {
    return base::Status(error.status(), error.what());
  }
}
