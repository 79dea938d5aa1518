#pragma once

// GET /drover/logs: the merged logs of the containers that the filters select.

#include <set>

#include "proxy/api/api_context.h"
#include "proxy/api/merged_logs.h"
#include "proxy/merge/log_selection.h"

namespace proxy {

class LogCalls {
 public:
  // All must outlive it.
  LogCalls(const ApiContext& parts, KeptLogCalls& kept) : parts_(parts), kept_(kept) {}

  base::Task<> logs(Exchange& exchange, RouteMatch match);

 private:
  // Adds the names of nodes that are down and have selected containers to `down`.
  std::vector<LogSource> select(const LogSelection& selection, bool areEnded,
                                std::set<std::string>& down) const;

  ApiContext parts_;
  KeptLogCalls& kept_;
};

}  // namespace proxy
