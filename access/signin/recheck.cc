#include "access/signin/recheck.h"

#include <algorithm>
#include <set>

#include "access/signin/provider_settings.h"
#include "access/signin/users.h"
#include "base/wall_clock.h"

namespace signin {
namespace {

constexpr size_t usersPerRecheck = 25;  // so that even large responses fit the sandbox's limit
constexpr const char* recheckName = "directory-recheck";

}  // namespace

Recheck::Recheck(auth::Site& site, audit::Log& audit, Program& program)
    : site_(site),
      audit_(audit),
      program_(program),
      controller_(site.context.whole,
                  {.name = recheckName,
                   .runsOn = catalog::RunsOn::leader,
                   .resync = std::chrono::minutes(5)},
                  [this] { return reconcile(); }) {
  site.store.watch(auth::providerKind, [this](const auto&...) { controller_.wake(); });
}

base::Task<> Recheck::reconcile() {
  const auto providers = site_.directory().providers();
  std::erase_if(lastChecks_, [&](const auto& each) { return !providers.contains(each.first); });
  for (const auto& each : providers) {
    const auth::Provider& provider = each.second;
    if (provider.type != "ldap" || site_.directory().isRevoked(provider.id)) continue;
    const auto interval =
        recheckIntervalOf(readProviderSettings(base::parseJson(provider.settings)));
    const auto last = lastChecks_.find(provider.id);
    if (last == lastChecks_.end() || last->second + interval <= site_.context.loop.now()) {
      try {
        co_await check(provider);
      } catch (const base::ApiError& error) {
        site_.context.log.warn("cannot recheck the users of a directory",
                               {{"provider", provider.name}, {"error", error.what()}});
      }
      lastChecks_[provider.id] = site_.context.loop.now();
    }
    controller_.wakeAt(lastChecks_[provider.id] + interval);
  }
}

// A sign-in without a quorum leaves no trace, so users without a known credential are checked too,
// but their groups, which are expensive for a directory, are not read.
base::Task<> Recheck::check(auth::Provider provider) {
  const auth::Directory& directory = site_.directory();
  const int64_t now = base::unixTime();
  std::set<std::string> holders;
  for (const auto& [id, credential] : directory.credentials()) {
    if (directory.isLive(credential, now)) holders.insert(credential.user);
  }
  std::vector<std::string> active, dormant;
  for (const auto& [id, user] : directory.users()) {
    if (user.provider != provider.id || directory.isRemoved(user) || directory.isDisabled(user))
      continue;
    if (holders.contains(id) || now - user.signedIn <= auth::signInLifetime + signedInPrecision) {
      active.push_back(user.externalId);
    } else if (user.signedIn != 0) {
      dormant.push_back(user.externalId);
    }
  }
  co_await checkUsers(provider, "ldap.recheck", active);
  co_await checkUsers(provider, "ldap.exists", dormant);
}

base::Task<> Recheck::checkUsers(const auth::Provider& provider, const char* operation,
                                 const std::vector<std::string>& ids) {
  for (size_t next = 0; next < ids.size();) {
    Call call{.operation = operation, .client = recheckName, .provider = provider};
    const auto batch = std::span(ids).subspan(next, std::min(usersPerRecheck, ids.size() - next));
    call.ids.assign(batch.begin(), batch.end());
    const rapidjson::Document response = co_await program_.run(std::move(call));
    const auto findings = base::elements(response, "Users");
    if (findings.empty() || findings.size() > batch.size())
      throw base::ApiError(500, "drover-signin sent an invalid response");
    for (const rapidjson::Value& finding : findings) {
      const std::string& id = ids[next++];
      try {
        co_await apply(provider, id, finding);
      } catch (const base::ApiError& error) {
        site_.context.log.warn("cannot update a user of a directory",
                               {{"provider", provider.name}, {"id", id}, {"error", error.what()}});
      }
    }
    co_await site_.context.loop.nextTurn();
  }
}

base::Task<> Recheck::apply(const auth::Provider& provider, std::string externalId,
                            const rapidjson::Value& finding) {
  if (base::member(finding, "Error"))
    throw base::ApiError(502, std::string(base::text(finding, "Error")));
  const auth::User* found = site_.directory().externalUser(provider.id, externalId);
  if (!found || site_.directory().isDisabled(*found)) co_return;
  const auth::User user = *found;
  if (base::isTrue(finding, "Gone")) {
    co_await signOut(user);
    co_return;
  }
  if (!base::member(finding, "Groups")) co_return;
  Identity identity = readIdentity(finding);
  const bool changesGroups = identity.groups != user.groups;
  co_await storeIdentity(site_, provider, std::move(identity));
  if (changesGroups) record(user, "user.update", "the groups have changed in the directory");
}

// With a new epoch, the user can sign in as soon as the directory allows it again. Without a
// quorum, the user stays disabled until an admin enables the user.
base::Task<> Recheck::signOut(auth::User user) {
  record(user, "user.revoke", "the user is gone or disabled in the directory");
  const catalog::Principal by{.name = recheckName, .role = auth::Role::admin};
  const std::string epoch = user.epoch;
  const auto change = [](auth::User& stored) {
    stored.groups.clear();
    stored.signedIn = 0;
  };
  try {
    co_await renewEpoch(site_, user, change, by);
    co_return;
  } catch (const base::ApiError& error) {
    site_.context.log.warn("disabling a user who has left the directory",
                           {{"user", user.name}, {"error", error.what()}});
  }
  co_await site_.revoke(epoch, by, 0);
}

void Recheck::record(const auth::User& user, const char* action, const char* reason) {
  if (!audit_.isEnabled()) return;
  const std::string name = site_.directory().displayName(user);
  audit_.write({.request = auth::randomHex(8),
                .user = recheckName,
                .action = action,
                .target = name,
                .reason = reason,
                .details = {{"Subject", "user:" + name}}});
}

}  // namespace signin
