#include "proxy/api/removal_rights.h"

#include "access/allowlist/exceptions.h"
#include "base/status.h"
#include "cluster/catalog/unprotected.h"

namespace proxy {

base::Task<bool> mayRemove(const Exchange& exchange, const catalog::Restrictions& restrictions,
                           allowlist::Reference::Kind kind, std::string name) {
  using Kind = allowlist::Reference::Kind;
  if (exchange.principal.isAdmin()) co_return true;
  // An exception lends an object, and the check below would take it for an unprotected one.
  const std::string exception = (kind == Kind::volume ? "volume=" : "network=") + name;
  if (kind != Kind::container && allowlist::hasException(restrictions.rules, exception))
    co_return false;
  base::Task<> check = catalog::requireUnprotected(restrictions, kind, std::move(name));
  const base::Status unprotected = co_await base::statusOf(std::move(check));
  co_return unprotected.ok();
}

}  // namespace proxy
