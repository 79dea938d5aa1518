#pragma once

// Which containers GET /drover/logs includes. Pure.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/container_record.h"
#include "docker/filtered_query.h"

namespace proxy {

class LogSelection {
 public:
  // Fails for an unknown filter.
  static base::Result<LogSelection> parse(const docker::FilteredQuery& query);

  // A container must pass every filter. It passes `label` with all values, and any other with one.
  bool includes(std::string_view id, const catalog::ContainerFacts& facts, std::string_view nodeId,
                std::string_view nodeName) const;

 private:
  std::vector<docker::ListFilter> filters_;
};

}  // namespace proxy
