// An HTTP/2 connection: the verdict does not depend on how the bytes are split.

#include <string>
#include <string_view>

#include "proxy/http/grpc_guard.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  proxy::GrpcGuard whole, piecewise;
  for (size_t at = 0; at < size; at++) piecewise.admit(bytes.substr(at, 1));
  fuzz::require(whole.admit(bytes) != piecewise.hasRefused());
  fuzz::require(whole.refusal() == piecewise.refusal());
  return 0;
}
