#include "access/signin/module.h"

#include "access/signin/login.h"
#include "access/signin/providers.h"
#include "access/signin/recheck.h"

namespace signin {

struct Module::Members {
  auth::Site& site;
  audit::Log& audit;

  Program program{site.context.loop, site.context.log};
  Throttle throttle{};
  Invitations invitations{site, audit};
  Passwords passwords{site, program, throttle, invitations};
  Login login{{site, audit, program, throttle, invitations, passwords}};
  Providers providers{site, program};
  Recheck recheck{site, audit, program};
};

Module::Module(auth::Site& site, audit::Log& audit) : members_(new Members{site, audit}) {}

Module::~Module() = default;

}  // namespace signin
