#pragma once

// Gives the head of this node's chain to two other nodes, which record it in their own chains.
// Such a record is no reason to give a head in turn, so an idle cluster writes nothing.

#include <string>
#include <string_view>

#include "access/audit/journal.h"
#include "cluster/catalog/context.h"

namespace audit {

inline constexpr std::string_view witnessRoute = "/drover/v1/audit/witness";

class Witnesses {
 public:
  // Both must outlive it.
  Witnesses(catalog::Context& c, Journal& journal);

  // Handles witnessRoute. Throws base::ApiError.
  void record(const catalog::ApiRequest& request);

 private:
  base::Task<> giveHeads();

  catalog::Context& c_;
  Journal& journal_;
  const std::string run_ = catalog::randomId();
  base::Scope tasks_{[](const std::exception_ptr&) {}};  // a failed call is a value
};

}  // namespace audit
