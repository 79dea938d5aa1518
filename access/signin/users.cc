#include "access/signin/users.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/wall_clock.h"

namespace signin {
namespace {

constexpr size_t maxFormerNames = 20;

base::Task<> writeIdentity(auth::Site& site, const auth::Provider& provider,
                           const Identity& identity) {
  const Admission plan = planAdmission(site.directory(), provider, identity);
  if (!plan.stored) {
    auth::User user{.id = "",
                    .name = plan.name,
                    .provider = provider.id,
                    .externalId = identity.id,
                    .groups = identity.groups,
                    .signedIn = base::unixTime()};
    co_await site.createUser(std::move(user));
  } else if (plan.changesUser) {
    const auto change = [&](std::optional<auth::User>& user) {
      if (!user) return false;
      if (user->name != plan.name && user->formerNames.size() < maxFormerNames &&
          !std::ranges::contains(user->formerNames, user->name))
        user->formerNames.push_back(user->name);
      user->name = plan.name;
      user->groups = identity.groups;
      return true;
    };
    co_await site.store.update(auth::userKind, plan.stored->id, change, catalog::Wait::allNodes,
                               plan.name);
  }
  for (const auto& pin : plan.pins) {
    const auto change = [&](std::optional<auth::Binding>& binding) {
      if (!binding || !binding->subject.pinned.empty()) return false;
      binding->subject.pinned = pin.second;
      return true;
    };
    co_await site.store.update(auth::bindingKind, pin.first, change);
  }
}

}  // namespace

void checkNewUserName(const auth::Directory& directory, const std::string& name) {
  if (!auth::isName(name)) throw base::ApiError(400, std::string(auth::nameRule));
  if (directory.findUser(name))
    throw base::ApiError(409, "user " + name + " already exists; choose another name");
}

auth::User activeUser(const auth::Directory& directory, const std::string& id) {
  const auth::User* user = directory.user(id);
  if (!user) throw base::ApiError(403, "the user has been removed");
  if (directory.isDisabled(*user)) {
    const std::string name = directory.displayName(*user);
    throw base::ApiError(403, "user " + name + " is disabled; an admin can run \"docker drover " +
                                  "user enable " + name + "\"");
  }
  return *user;
}

base::Task<std::vector<std::string>> renewEpoch(auth::Site& site, auth::User& user,
                                                std::function<void(auth::User&)> change,
                                                catalog::Principal by) {
  const std::string id = user.id, name = user.name, before = user.epoch;
  const std::string after = auth::randomHex(12);
  const auto renew = [&](std::optional<auth::User>& stored) {
    if (stored && stored->epoch == after) return false;  // an earlier attempt has succeeded
    if (!stored || stored->epoch != before || site.directory().isRevoked(before))
      throw base::ApiError(409, "user " + name + " was changed or disabled meanwhile");
    change(*stored);
    stored->epoch = after;
    user = *stored;
    return true;
  };
  // In this order, a failure does not leave the user disabled.
  co_await site.store.update(auth::userKind, id, renew, catalog::Wait::allNodes, name);
  co_return co_await site.revoke(before, std::move(by), 0);
}

base::Task<std::string> storeIdentity(auth::Site& site, auth::Provider provider,
                                      Identity identity) {
  const Admission plan = planAdmission(site.directory(), provider, identity);
  if (plan.changesUser || !plan.pins.empty()) {
    std::function<base::Task<>()> work = [&] { return writeIdentity(site, provider, identity); };
    co_await site.addRights("store user " + provider.name + "/" + plan.name, std::move(work));
  }
  const auth::User* user = site.directory().externalUser(provider.id, identity.id);
  if (!user) throw base::ApiError(403, "the user or the provider has been removed");
  co_return user->id;
}

base::Task<> noteSignIn(auth::Site& site, auth::User user) {
  const int64_t now = base::unixTime();
  const bool isRequired = user.signedIn == 0 && !user.provider.empty();
  if (!isRequired &&
      (now - user.signedIn < signedInPrecision || !site.context.whole.leadership.hasQuorum()))
    co_return;
  const auto change = [now](std::optional<auth::User>& stored) {
    if (stored) stored->signedIn = now;
    return true;
  };
  try {
    co_await site.store.update(auth::userKind, user.id, change, catalog::Wait::quorum, user.name);
  } catch (const base::ApiError& error) {
    if (isRequired) throw;
    site.context.log.info("cannot store the time of a sign-in", {{"error", error.what()}});
  }
}

}  // namespace signin
