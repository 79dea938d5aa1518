#pragma once

// Users and their groups in an LDAP directory or in Active Directory.

#include <optional>
#include <string>
#include <vector>

#include "access/verifier/ldap_connection.h"
#include "access/verifier/outcome.h"
#include "base/json.h"

namespace verifier {

class LdapDirectory {
 public:
  // Connects, and binds as bind_dn. `settings` must outlive it.
  explicit LdapDirectory(const rapidjson::Value& settings);

  // Both throw Refusal unless the name matches exactly one user, who is not disabled.
  Identity signIn(const std::string& name, const std::string& password);
  Identity lookUp(const std::string& name);
  // Returns nothing if the user is gone, is disabled or no longer matches user_filter.
  std::optional<Identity> recheck(const std::string& id, bool readsGroups);

 private:
  std::string setting(const char* key) const { return std::string(base::text(settings_, key)); }
  void bindForSearches();
  // `pattern` replaces {user} in user_filter, and `condition` is a further filter.
  std::vector<LdapEntry> searchUsers(const std::string& pattern, const std::string& condition);
  LdapEntry userNamed(const std::string& name);
  // Returns the ID and the name of a user or a group.
  Group describe(const LdapEntry& entry) const;
  Identity identityOf(const LdapEntry& user);
  // Returns the groups that match any of the filters.
  std::vector<LdapEntry> searchGroups(const std::string& base,
                                      const std::vector<std::string>& filters);
  std::vector<Group> tokenGroupsOf(const LdapEntry& user);
  std::vector<Group> nestedGroupsOf(const LdapEntry& user);

  const rapidjson::Value& settings_;
  const bool isActiveDirectory_;
  LdapConnection connection_;
};

}  // namespace verifier
