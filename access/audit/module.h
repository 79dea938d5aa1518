#pragma once

// The audit log of this node, its queries across nodes, and its export.

#include <memory>
#include <string>

#include "access/audit/log.h"
#include "access/audit/settings.h"
#include "cluster/catalog/context.h"

namespace audit {

class Module {
  struct Members;
  std::unique_ptr<Members> members_;

 public:
  Module(catalog::Context& c, const AuditSettings& settings, const std::string& stateDir);
  ~Module();

  Log& log;
};

}  // namespace audit
