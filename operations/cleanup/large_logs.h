#pragma once

// Finds the containers of this node whose log is large and has no limit, for `doctor`.

#include <string>
#include <vector>

#include "cluster/catalog/context.h"

namespace cleanup {

class LargeLogs {
 public:
  // `c` must outlive it.
  explicit LargeLogs(catalog::Context& c);

  // The largest first, as of the last few minutes.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  base::Task<> measure();

  catalog::Context& c_;
  std::vector<std::string> warnings_;
  catalog::Controller controller_;
};

}  // namespace cleanup
