#pragma once

// On the cluster's leader, compares the users of each LDAP provider with the directory. It stores
// their names and groups, and revokes the credentials of those who are gone or disabled there. A
// directory that fails changes nothing.

#include <map>
#include <string>
#include <vector>

#include "access/audit/log.h"
#include "access/auth/site.h"
#include "access/signin/program.h"

namespace signin {

class Recheck {
 public:
  // All must outlive it.
  Recheck(auth::Site& site, audit::Log& audit, Program& program);

 private:
  base::Task<> reconcile();
  base::Task<> check(auth::Provider provider);
  base::Task<> checkUsers(const auth::Provider& provider, const char* operation,
                          const std::vector<std::string>& ids);
  base::Task<> apply(const auth::Provider& provider, std::string externalId,
                     const rapidjson::Value& finding);
  base::Task<> signOut(auth::User user);
  void record(const auth::User& user, const char* action, const char* reason);

  auth::Site& site_;
  audit::Log& audit_;
  Program& program_;
  std::map<std::string, base::Time> lastChecks_;  // by provider
  catalog::Controller controller_;
};

}  // namespace signin
