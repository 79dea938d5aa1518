#include "access/auth/model/garbage.h"

#include <algorithm>
#include <unordered_set>

namespace auth {
namespace {

// Calls `visit(key, targets)` for each object, with the IDs whose revocation ends it.
template <class Visit>
void eachWithTargets(const Directory& directory, const Visit& visit) {
  using Targets = std::vector<std::string>;
  auto ofUser = [&directory](const std::string& id, Targets targets) {
    const auto user = directory.users().find(id);
    targets.push_back(id);
    if (user != directory.users().end())
      targets.insert(targets.end(), {user->second.provider, user->second.accountOf});
    return targets;
  };
  // Dependent objects come first, so that they are erased while their user still tells why.
  for (const auto& [id, each] : directory.credentials())
    visit(credentialKind.key(id), ofUser(each.user, {id, each.epoch, each.environment}));
  for (const auto& [id, each] : directory.bindings()) {
    const Targets targets{id, each.environment, each.subject.provider};
    visit(bindingKind.key(id),
          each.subject.provider.empty() ? ofUser(each.subject.pinned, targets) : targets);
  }
  for (const auto& [id, each] : directory.registries())
    visit(registryKind.key(id), Targets{id, each.environment});
  for (const auto& [id, each] : directory.users()) visit(userKind.key(id), ofUser(id, {}));
  for (const auto& [id, each] : directory.providers()) visit(providerKind.key(id), Targets{id});
  for (const auto& [id, each] : directory.environments())
    visit(environmentKind.key(id), Targets{id});
}

}  // namespace

std::vector<std::string> revokedObjects(const Directory& directory, int64_t now) {
  std::vector<std::string> keys;
  eachWithTargets(directory, [&](std::string key, const std::vector<std::string>& targets) {
    if (std::ranges::any_of(targets,
                            [&](const std::string& each) { return directory.isRevoked(each); }))
      keys.push_back(std::move(key));
  });
  for (const auto& [id, credential] : directory.credentials()) {
    if (now > credential.expires + revocationsKept) keys.push_back(credentialKind.key(id));
  }
  return keys;
}

std::vector<std::string> spentRevocations(const Directory& directory, int64_t now,
                                          const std::function<bool(const std::string&)>& isStored) {
  std::unordered_set<std::string> needed;
  eachWithTargets(directory,
                  [&needed](const std::string&, const std::vector<std::string>& targets) {
                    needed.insert(targets.begin(), targets.end());
                  });
  for (const auto& [id, user] : directory.users()) needed.insert(user.epoch);
  std::vector<std::string> ids;
  for (const auto& [id, each] : directory.revocations()) {
    if (now > std::max(each.created, each.expires) + revocationsKept &&
        !needed.contains(each.target) && !isStored(each.target))
      ids.push_back(id);
  }
  return ids;
}

bool hasMemberBinding(const Directory& directory, const std::string& environment) {
  return std::ranges::any_of(directory.bindings(), [&environment](const auto& each) {
    return each.second.environment == environment && each.second.role >= Role::member;
  });
}

}  // namespace auth
