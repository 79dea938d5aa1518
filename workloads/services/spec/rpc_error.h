#pragma once

// Errors in the form in which dockerd reports those of its managers. Clients match on it.

#include <string>

#include "base/status.h"

namespace services {

// `code` is gRPC's name for the error.
inline base::Status rpcError(int status, const char* code, const std::string& why) {
  return {status, std::string("rpc error: code = ") + code + " desc = " + why};
}

[[noreturn]] inline void refuse(int status, const char* code, const std::string& why) {
  throw base::ApiError(status, rpcError(status, code, why).why());
}

}  // namespace services
