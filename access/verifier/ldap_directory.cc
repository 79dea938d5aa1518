#include "access/verifier/ldap_directory.h"

#include <sodium.h>
#include <strings.h>

#include <cstdlib>
#include <set>

#include "base/system_ca.h"
#include "base/wall_clock.h"

namespace verifier {
namespace {

constexpr size_t filtersPerSearch = 200;

std::string hexOfGuid(const std::string& bytes) {
  std::string text(bytes.size() * 2 + 1, '\0');
  return ::sodium_bin2hex(text.data(), text.size(),
                          reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
}

std::string guidOfHex(const std::string& text) {
  unsigned char bytes[16];
  size_t size = 0;
  if (::sodium_hex2bin(bytes, sizeof bytes, text.data(), text.size(), nullptr, &size, nullptr) != 0)
    throw std::runtime_error(text + " is not an objectGUID");
  return {reinterpret_cast<const char*>(bytes), size};
}

// A lockout after wrong passwords does not count, because anyone can cause it.
bool isDisabled(const LdapEntry& user) {
  constexpr long long accountDisable = 2, ticksPerSecond = 10'000'000;
  constexpr long long secondsFrom1601To1970 = 11'644'473'600, secondsPerDay = 86'400;
  const auto numberOf = [&](const char* name) {
    return std::strtoll(user.first(name).c_str(), nullptr, 10);
  };
  const long long expires = numberOf("accountExpires") / ticksPerSecond;
  const long long endDay = numberOf("shadowExpire");  // since 1970; -1 and 0 mean never
  return (endDay > 0 && endDay <= base::unixTime() / secondsPerDay) ||
         (numberOf("userAccountControl") & accountDisable) != 0 ||
         (expires > 0 && expires - secondsFrom1601To1970 <= base::unixTime()) ||
         user.first("pwdAccountLockedTime") == "000001010000Z" ||
         ::strcasecmp(user.first("nsAccountLock").c_str(), "true") == 0;
}

std::string equalityFilter(std::string_view attribute, const std::string& value) {
  return std::string("(").append(attribute).append("=").append(escapeFilterValue(value)) + ")";
}

std::string memberFilter(const std::string& dn) {
  return equalityFilter("member", dn) + equalityFilter("uniqueMember", dn);
}

}  // namespace

LdapDirectory::LdapDirectory(const rapidjson::Value& settings)
    : settings_(settings),
      isActiveDirectory_(setting("flavor") == "ad"),
      connection_(setting("url"), setting("ca").empty() ? base::systemCaFile() : ownCaFile) {
  bindForSearches();
}

void LdapDirectory::bindForSearches() {
  if (!connection_.bind(setting("bind_dn"), setting("bind_password")))
    throw std::runtime_error("the directory does not accept bind_dn and bind_password");
}

std::vector<LdapEntry> LdapDirectory::searchUsers(const std::string& pattern,
                                                  const std::string& condition) {
  constexpr std::string_view placeholder = "{user}";
  std::string filter = setting("user_filter");
  for (size_t at = 0; (at = filter.find(placeholder, at)) != filter.npos; at += pattern.size())
    filter.replace(at, placeholder.size(), pattern);
  return connection_.search(
      setting("user_base"), "(&" + filter + condition + ")",
      {"entryUUID", "objectGUID", "uid", "sAMAccountName", "cn", "userAccountControl",
       "accountExpires", "pwdAccountLockedTime", "nsAccountLock", "shadowExpire"},
      1);
}

LdapEntry LdapDirectory::userNamed(const std::string& name) {
  if (name.empty()) throw Refusal("the name is empty");
  const std::vector<LdapEntry> users = searchUsers(escapeFilterValue(name), "");
  if (users.empty()) throw Refusal("no entry below user_base matches user_filter");
  if (users.size() > 1) throw Refusal("several entries below user_base match user_filter");
  if (isDisabled(users.front())) throw Refusal("the account is disabled in the directory");
  return users.front();
}

Identity LdapDirectory::signIn(const std::string& name, const std::string& password) {
  // A bind without a password can succeed as an anonymous one (RFC 4513, section 5.1.2).
  if (password.empty()) throw Refusal("the password is empty");
  const LdapEntry user = userNamed(name);
  if (!connection_.bind(user.dn, password)) throw Refusal("the directory refuses the password");
  bindForSearches();
  return identityOf(user);
}

Identity LdapDirectory::lookUp(const std::string& name) {
  return identityOf(userNamed(name));
}

std::optional<Identity> LdapDirectory::recheck(const std::string& id, bool readsGroups) {
  const std::vector<LdapEntry> users =
      searchUsers("*", isActiveDirectory_ ? equalityFilter("objectGUID", guidOfHex(id))
                                          : equalityFilter("entryUUID", id));
  if (users.empty() || isDisabled(users.front())) return std::nullopt;
  return readsGroups ? identityOf(users.front()) : Identity{id, ""};
}

Group LdapDirectory::describe(const LdapEntry& entry) const {
  Group found{isActiveDirectory_ ? hexOfGuid(entry.first("objectGUID")) : entry.first("entryUUID"),
              entry.first(isActiveDirectory_ ? "sAMAccountName" : "uid")};
  if (found.id.empty())
    throw std::runtime_error(entry.dn + " has no " +
                             (isActiveDirectory_ ? "objectGUID" : "entryUUID") +
                             " that bind_dn can read; check the setting flavor");
  if (found.name.empty()) found.name = entry.first("cn");
  if (found.name.empty()) found.name = found.id;
  return found;
}

Identity LdapDirectory::identityOf(const LdapEntry& user) {
  const Group self = describe(user);
  return {self.id, self.name, isActiveDirectory_ ? tokenGroupsOf(user) : nestedGroupsOf(user)};
}

std::vector<LdapEntry> LdapDirectory::searchGroups(const std::string& base,
                                                   const std::vector<std::string>& filters) {
  std::vector<LdapEntry> groups;
  for (size_t next = 0; next < filters.size();) {
    std::string any = "(|";
    for (size_t count = 0; count < filtersPerSearch && next < filters.size(); count++)
      any += filters[next++];
    const std::vector<LdapEntry> found = connection_.search(
        base, any.append(")"), {"entryUUID", "objectGUID", "sAMAccountName", "cn"}, maxGroups);
    groups.insert(groups.end(), found.begin(), found.end());
  }
  return groups;
}

// Unlike memberOf, tokenGroups includes nested groups and the primary group.
std::vector<Group> LdapDirectory::tokenGroupsOf(const LdapEntry& user) {
  std::vector<std::string> filters =
      connection_.read(user.dn, "tokenGroups").attributes["tokenGroups"];
  if (filters.empty())
    throw std::runtime_error("cannot read tokenGroups of " + user.dn +
                             "; add bind_dn to the Windows Authorization Access Group");
  for (std::string& each : filters) each = equalityFilter("objectSid", each);
  std::string base = setting("group_base");
  if (base.empty())
    base = connection_.read("", "defaultNamingContext").first("defaultNamingContext");
  const std::vector<LdapEntry> entries = searchGroups(base, filters);
  std::vector<Group> groups;
  groups.reserve(entries.size());
  for (const LdapEntry& each : entries) groups.push_back(describe(each));
  return groups;
}

std::vector<Group> LdapDirectory::nestedGroupsOf(const LdapEntry& user) {
  const std::string base = setting("group_base");
  if (base.empty()) return {};
  std::vector<std::string> filters = {memberFilter(user.dn)};
  if (!user.first("uid").empty()) filters.push_back(equalityFilter("memberUid", user.first("uid")));
  std::vector<Group> groups;
  std::set<std::string> seen;
  while (!filters.empty() && groups.size() <= maxGroups) {
    const std::vector<LdapEntry> entries = searchGroups(base, filters);
    filters.clear();
    for (const LdapEntry& each : entries) {
      if (!seen.insert(each.dn).second) continue;
      groups.push_back(describe(each));
      filters.push_back(memberFilter(each.dn));
    }
  }
  return groups;
}

}  // namespace verifier
