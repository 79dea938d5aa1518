#pragma once

// Sign-in with passwords and providers, and invitations.

#include <memory>

#include "access/audit/log.h"
#include "access/auth/site.h"

namespace signin {

class Module {
 public:
  // Both must outlive it.
  Module(auth::Site& site, audit::Log& audit);
  ~Module();

 private:
  struct Members;
  std::unique_ptr<Members> members_;
};

}  // namespace signin
