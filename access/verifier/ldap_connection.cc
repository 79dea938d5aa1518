#include "access/verifier/ldap_connection.h"

#include <ldap.h>
#include <sys/time.h>

#include <stdexcept>

namespace verifier {
namespace {

constexpr timeval ldapTimeout{8, 0};
constexpr int ldapPageSize = 500;

void closeLdap(LDAP* connection) {
  ::ldap_unbind_ext(connection, nullptr, nullptr);
}

LdapEntry entryOf(LDAP* connection, LDAPMessage* message, const std::vector<const char*>& names) {
  const std::unique_ptr<char, void (*)(void*)> dn(::ldap_get_dn(connection, message),
                                                  ::ldap_memfree);
  LdapEntry entry{dn ? dn.get() : "", {}};
  for (const char* name : names) {
    berval** values = name ? ::ldap_get_values_len(connection, message, name) : nullptr;
    for (berval** each = values; each && *each; each++)
      entry.attributes[name].emplace_back((*each)->bv_val, (*each)->bv_len);
    ::ldap_value_free_len(values);
  }
  return entry;
}

std::string nextCookie(LDAP* connection, LDAPMessage* result) {
  LDAPControl** controls = nullptr;
  ::ldap_parse_result(connection, result, nullptr, nullptr, nullptr, nullptr, &controls, 0);
  berval cookie{};
  ber_int_t estimate = 0;
  if (LDAPControl* paging = ::ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, controls, nullptr))
    ::ldap_parse_pageresponse_control(connection, paging, &estimate, &cookie);
  std::string text(cookie.bv_val ? cookie.bv_val : "", cookie.bv_len);
  ::ber_memfree(cookie.bv_val);
  ::ldap_controls_free(controls);
  return text;
}

}  // namespace

std::string LdapEntry::first(const std::string& attribute) const {
  const auto found = attributes.find(attribute);
  return found == attributes.end() ? "" : found->second.front();
}

LdapConnection::LdapConnection(const std::string& url, const char* caFile)
    : url_(url), ldap_(nullptr, closeLdap) {
  LDAP* connection = nullptr;
  check(::ldap_initialize(&connection, url.c_str()), "use the URL");
  ldap_.reset(connection);
  const int version = LDAP_VERSION3, verification = LDAP_OPT_X_TLS_HARD, isServer = 0;
  const std::pair<int, const void*> options[] = {{LDAP_OPT_PROTOCOL_VERSION, &version},
                                                 {LDAP_OPT_REFERRALS, LDAP_OPT_OFF},
                                                 {LDAP_OPT_NETWORK_TIMEOUT, &ldapTimeout},
                                                 {LDAP_OPT_TIMEOUT, &ldapTimeout},
                                                 {LDAP_OPT_X_TLS_REQUIRE_CERT, &verification},
                                                 {LDAP_OPT_X_TLS_CACERTFILE, caFile},
                                                 {LDAP_OPT_X_TLS_NEWCTX, &isServer}};
  for (const auto& [option, value] : options) {
    if (::ldap_set_option(connection, option, value) != LDAP_OPT_SUCCESS)
      throw std::runtime_error(std::string("cannot set up TLS with the certificates in ") + caFile);
  }
  if (!::ldap_is_ldaps_url(url.c_str()))
    check(::ldap_start_tls_s(connection, nullptr, nullptr), "start TLS");
}

void LdapConnection::check(int code, const std::string& action) const {
  if (code == LDAP_SUCCESS) return;
  std::string message = url_ + ": cannot " + action + ": " + ::ldap_err2string(code);
  // libldap reports a certificate that it does not trust like a closed port.
  if (code == LDAP_SERVER_DOWN || code == LDAP_CONNECT_ERROR)
    message += "; check that the server is up, and that its certificate matches url and ca";
  if (code == LDAP_SIZELIMIT_EXCEEDED) message += "; raise the directory's size limit for bind_dn";
  throw std::runtime_error(message);
}

bool LdapConnection::bind(const std::string& dn, std::string password) {
  berval secret{password.size(), password.data()};
  const int code = ::ldap_sasl_bind_s(ldap_.get(), dn.c_str(), LDAP_SASL_SIMPLE, &secret, nullptr,
                                      nullptr, nullptr);
  // Directories use the last three for accounts that are locked or have no password.
  if (code == LDAP_INVALID_CREDENTIALS || code == LDAP_INAPPROPRIATE_AUTH ||
      code == LDAP_UNWILLING_TO_PERFORM || code == LDAP_CONSTRAINT_VIOLATION)
    return false;
  check(code, "bind");
  return true;
}

std::string LdapConnection::searchPage(const std::string& base, int scope,
                                       const std::string& filter,
                                       std::vector<const char*> attributes, std::string cookie,
                                       std::vector<LdapEntry>& entries) {
  LDAP* connection = ldap_.get();
  LDAPControl* controls[2] = {};
  berval position{cookie.size(), cookie.data()};
  if (scope != LDAP_SCOPE_BASE)
    check(::ldap_create_page_control(connection, ldapPageSize, &position, 0, controls), "page");
  attributes.push_back(nullptr);
  LDAPMessage* messages = nullptr;
  const int code = ::ldap_search_ext_s(connection, base.c_str(), scope, filter.c_str(),
                                       const_cast<char**>(attributes.data()), 0, controls, nullptr,
                                       nullptr, LDAP_NO_LIMIT, &messages);
  const std::unique_ptr<LDAPMessage, int (*)(LDAPMessage*)> result(messages, ::ldap_msgfree);
  ::ldap_control_free(controls[0]);
  check(code, "search \"" + base + "\"");
  for (LDAPMessage* each = ::ldap_first_entry(connection, messages); each;
       each = ::ldap_next_entry(connection, each))
    entries.push_back(entryOf(connection, each, attributes));
  return nextCookie(connection, messages);
}

std::vector<LdapEntry> LdapConnection::search(const std::string& base, const std::string& filter,
                                              const std::vector<const char*>& attributes,
                                              size_t limit) {
  std::vector<LdapEntry> entries;
  std::string cookie;
  do {
    cookie = searchPage(base, LDAP_SCOPE_SUBTREE, filter, attributes, cookie, entries);
  } while (!cookie.empty() && entries.size() <= limit);
  return entries;
}

LdapEntry LdapConnection::read(const std::string& dn, const char* attribute) {
  std::vector<LdapEntry> entries;
  searchPage(dn, LDAP_SCOPE_BASE, "(objectClass=*)", {attribute}, "", entries);
  return entries.empty() ? LdapEntry() : entries.front();
}

std::string escapeFilterValue(std::string value) {
  berval plain{value.size(), value.data()}, escaped{};
  if (::ldap_bv2escaped_filter_value(&plain, &escaped) != 0) throw std::bad_alloc();
  std::string text(escaped.bv_val ? escaped.bv_val : "", escaped.bv_len);
  ::ber_memfree(escaped.bv_val);
  return text;
}

}  // namespace verifier
