#pragma once

// What is known of one request when it has ended. The log and the metrics are both fed from it.
// Its views are valid until the connection reads the next request.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"
#include "cluster/catalog/principal.h"
#include "proxy/http/route.h"

namespace proxy {

struct RequestSummary {
  // The status of a request whose client left before the response, as nginx and dockerd log it.
  static constexpr int clientGone = 499;
  enum class Cause {
    request,  // an ordinary client error, such as a 404
    outside,  // a malformed request, or a failure of an engine or a node
    defect,   // of droverd
  };

  const catalog::Principal& principal;
  std::string_view client;  // its address or process
  const Route* route;
  size_t routeIndex;
  std::string_view method = {}, path = {};  // without the query, which may hold secrets
  int status = clientGone;
  base::nanoseconds duration{0};
  uint64_t bytesIn = 0, bytesOut = 0;
  std::string error = {};
  Cause cause = Cause::outside;  // of the error
};

}  // namespace proxy
