#pragma once

// A connection to a directory, by libldap: always over TLS with a verified certificate, and without
// following referrals. Failures throw std::runtime_error.

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct ldap;

namespace verifier {

struct LdapEntry {
  std::string dn;
  std::map<std::string, std::vector<std::string>> attributes;  // by the name that was requested

  // Returns an empty string if the attribute has no value.
  std::string first(const std::string& attribute) const;
};

class LdapConnection {
 public:
  // An ldap:// URL uses StartTLS.
  LdapConnection(const std::string& url, const char* caFile);

  // Returns false if the directory refuses the credentials.
  bool bind(const std::string& dn, std::string password);

  // Returns the entries at and below `base`, from all pages. It stops soon after `limit` entries.
  std::vector<LdapEntry> search(const std::string& base, const std::string& filter,
                                const std::vector<const char*>& attributes, size_t limit);
  LdapEntry read(const std::string& dn, const char* attribute);

 private:
  // Adds one page to `entries`, and returns the cookie of the next one.
  std::string searchPage(const std::string& base, int scope, const std::string& filter,
                         std::vector<const char*> attributes, std::string cookie,
                         std::vector<LdapEntry>& entries);
  void check(int code, const std::string& action) const;

  std::string url_;
  std::unique_ptr<::ldap, void (*)(::ldap*)> ldap_;
};

// Escapes any bytes for a search filter (RFC 4515).
std::string escapeFilterValue(std::string value);

}  // namespace verifier
