#include "workloads/apps/tools/git_access.h"

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "base/api_error.h"
#include "base/host_addresses.h"
#include "cluster/catalog/unprotected.h"
#include "workloads/apps/model/git_host.h"

namespace apps {

base::Task<std::string> admitRemote(base::Loop& loop, const services::ServiceAccess& access,
                                    GitRemote remote) {
  const allowlist::Rules& rules = access.restrictions().rules;
  if (!allowlist::hasException(rules, "external"))
    throw base::ApiError(
        403, "URL: " + allowlist::refusalText(rules, "read from Git servers", "external"));
  if (!remote.secret.empty())
    co_await catalog::requireUnprotected(access.restrictions(), allowlist::Reference::Kind::secret,
                                         remote.secret);
  const std::string host = gitHostOf(remote.url).name;
  const std::vector<std::string> addresses = co_await base::addressesOfHost(loop, host);
  if (addresses.empty())
    throw base::ApiError(502, "cannot read " + remote.url + ": its host name does not resolve");
  if (std::ranges::any_of(addresses, isHostOnlyAddress))
    throw base::ApiError(
        403, "URL: " + allowlist::refusalText(rules, "read from a loopback or link-local address"));
  co_return addresses.front();
}

}  // namespace apps
