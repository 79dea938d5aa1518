#include "access/auth/model/grants.h"

#include <algorithm>

namespace auth {
namespace {

constexpr size_t maxSponsors = 32;

// Returns the name that the binding's subject has as a principal, or an empty string for a group.
std::string granteeOf(const Directory& directory, const Subject& subject) {
  if (subject.kind == Subject::Kind::unixUser) return directory.displayName(subject);
  if (subject.kind != Subject::Kind::user) return {};
  const User* user = subject.provider.empty()
                         ? directory.user(subject.pinned)
                         : directory.externalUser(subject.provider, subject.pinned);
  return user ? directory.displayName(*user) : "";
}

}  // namespace

std::vector<std::string> sponsorsOf(const Directory& directory, const std::string& name,
                                    const std::string& environment) {
  Subject subject{Subject::Kind::unixUser, "", name.substr(name.find(':') + 1)};
  if (const User* user = directory.findUser(name)) {
    subject = {Subject::Kind::user, user->provider, user->name,
               user->provider.empty() ? user->id : user->externalId};
  } else if (directory.displayName(subject) != name) {
    return {};
  }
  std::vector<std::string> sponsors;
  const auto add = [&](const std::string& each) {
    if (sponsors.size() < maxSponsors && !std::ranges::contains(sponsors, each))
      sponsors.push_back(each);
  };
  for (const Binding* each : directory.bindingsOf(subject)) {
    if (!each->environment.empty() && each->environment != environment) continue;
    std::ranges::for_each(each->sponsors, add);
    add(each->createdBy);
  }
  return sponsors;
}

Grants::Grants(const Directory& directory, const std::string& user,
               const catalog::Principal& caller, int64_t now)
    : names_{user}, caller_(caller.name) {
  if (const User* found = directory.findUser(user)) {
    User former = *found;
    names_.insert(directory.displayName(former));
    for (const std::string& each : found->formerNames) {
      former.name = each;
      names_.insert(directory.displayName(former));
    }
  }
  if (names_.contains(caller_)) caller_.clear();
  // Bindings from earlier releases have no sponsors, so the grantees are followed too.
  for (size_t known = SIZE_MAX; std::exchange(known, grantees_.size()) != grantees_.size();) {
    bindings.clear();
    for (const auto& [id, each] : directory.bindings()) {
      if (directory.isRemoved(each) || !includes(each.createdBy, each.sponsors, each.environment))
        continue;
      const std::string grantee = granteeOf(directory, each.subject);
      if (names_.contains(grantee) || (!grantee.empty() && grantee == caller.name)) continue;
      bindings.push_back(&each);
      // The creator counts as a grantee, even if the creator's own binding was removed.
      grantees_.emplace(each.createdBy, each.environment);
      if (!grantee.empty()) grantees_.emplace(grantee, each.environment);
    }
  }
  for (const auto& [id, each] : directory.credentials()) {
    if (directory.isLive(each, now) && includes(each.createdBy, each.sponsors, each.environment) &&
        !names_.contains(directory.displayName(*directory.user(each.user))) &&
        id != caller.credential)
      credentials.push_back(&each);
  }
}

bool Grants::includes(const std::string& creator, const std::string& environment) const {
  return names_.contains(creator) || grantees_.contains({creator, environment}) ||
         grantees_.contains({creator, ""});
}

bool Grants::includes(const std::string& creator, const std::vector<std::string>& sponsors,
                      const std::string& environment) const {
  if (includes(creator, environment)) return true;
  // The caller's own grants are left out, regardless of the caller's sponsors.
  const auto sponsor = std::ranges::find_first_of(sponsors, names_);
  return sponsor != sponsors.end() && creator != caller_ &&
         std::find(sponsor, sponsors.end(), caller_) == sponsors.end();
}

}  // namespace auth
