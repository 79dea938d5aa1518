#pragma once

// Finds the access that a user has given to others and that outlives the user, including what
// those others have given in turn. It goes by names, so that it still works after a removal. Pure.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/auth/model/directory.h"
#include "cluster/catalog/principal.h"

namespace auth {

// Returns the names of those through whom the user `name` has a role in the environment, the most
// distant first. They are stored with what the user grants, because the bindings that lead there
// can be replaced or removed.
std::vector<std::string> sponsorsOf(const Directory& directory, const std::string& name,
                                    const std::string& environment);

class Grants {
 public:
  // `user` is as in Directory::findUser(), or the name of a removed user. The roles of `caller`,
  // and what the caller has granted, are left out. The results are valid until `directory` changes.
  Grants(const Directory& directory, const std::string& user, const catalog::Principal& caller,
         int64_t now);

  // Returns whether what `creator` has created in the environment with this ID counts.
  bool includes(const std::string& creator, const std::string& environment) const;

  std::vector<const Binding*> bindings;
  std::vector<const IssuedCredential*> credentials;

 private:
  bool includes(const std::string& creator, const std::vector<std::string>& sponsors,
                const std::string& environment) const;

  std::set<std::string> names_;                             // of the user
  std::set<std::pair<std::string, std::string>> grantees_;  // with the environment; "" for admins
  std::string caller_;
};

}  // namespace auth
