#pragma once

// The routes about one snapshot of a volume. storage/requests.h has the others.

#include "proxy/api/api_context.h"
#include "proxy/http/route.h"
#include "storage/requests.h"

namespace proxy {

class SnapshotCalls {
 public:
  // Both must outlive it.
  SnapshotCalls(const ApiContext& context, storage::Requests& storage)
      : context_(context), storage_(storage) {}

  // DELETE /drover/volumes/{name}/snapshots/{snapshot}
  base::Task<> forget(Exchange& exchange, RouteMatch match);
  // GET /drover/volumes/{name}/snapshots/{snapshot}/archive
  base::Task<> archive(Exchange& exchange, RouteMatch match);

 private:
  base::Task<> sendChunk(Exchange& exchange, std::string bytes);

  const ApiContext& context_;
  storage::Requests& storage_;
};

}  // namespace proxy
