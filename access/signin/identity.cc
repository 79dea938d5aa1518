#include "access/signin/identity.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/text.h"
#include "base/utf8.h"

namespace signin {
namespace {

// An object holds 1 MiB, and JSON needs up to two bytes for each one.
constexpr size_t maxGroupBytes = size_t{450} * 1024;

bool isLabel(std::string_view text) {
  return !text.empty() && text.size() <= 512 && base::isText(text) &&
         std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7F; });
}

std::string freeName(const auth::Directory& directory, const auth::Provider& provider,
                     const Identity& identity) {
  const auth::User* holder = directory.userNamed(provider.id, identity.name);
  if (!holder || holder->externalId == identity.id) return identity.name;
  return identity.name + "~" + base::sha256(identity.id).substr(0, 8);
}

}  // namespace

Identity readIdentity(const rapidjson::Value& response) {
  Identity identity{std::string(base::text(response, "ID")),
                    std::string(base::text(response, "Name"))};
  if (!isLabel(identity.id) || !isLabel(identity.name))
    throw base::ApiError(403, "the provider's user name or ID is empty, too long or not printable");
  size_t bytes = 0;
  for (const rapidjson::Value& each : base::elements(response, "Groups")) {
    auth::Group group{std::string(base::text(each, "ID")), std::string(base::text(each, "Name"))};
    if (!isLabel(group.id) || !isLabel(group.name)) continue;  // no binding can name it
    bytes += group.id.size() + group.name.size() + 12;
    identity.groups.push_back(std::move(group));
  }
  if (bytes > maxGroupBytes)
    throw base::ApiError(403, "the user's groups exceed 450 KiB; have the provider send fewer");
  std::ranges::sort(identity.groups, {}, &auth::Group::id);
  const auto isSame = [](const auto& one, const auto& other) { return one.id == other.id; };
  std::vector<auth::Group>& groups = identity.groups;
  groups.erase(std::unique(groups.begin(), groups.end(), isSame), groups.end());
  return identity;
}

Admission planAdmission(const auth::Directory& directory, const auth::Provider& provider,
                        const Identity& identity) {
  Admission plan{std::nullopt, freeName(directory, provider, identity), {}, {}};
  if (const auth::User* user = directory.externalUser(provider.id, identity.id))
    plan.stored = *user;
  plan.changesUser =
      !plan.stored || plan.stored->name != plan.name || plan.stored->groups != identity.groups;

  // GitHub and directories ignore the case of names. OpenID Connect does not.
  const auto keyOf = [&](const std::string& name) {
    return provider.type == "oidc" ? name : base::lowered(name);
  };
  std::multimap<std::string, std::string> groupIds;
  for (const auth::Group& each : identity.groups) groupIds.emplace(keyOf(each.name), each.id);
  const auto matchOf = [&](const auth::Subject& subject) -> std::string {
    if (subject.kind == auth::Subject::Kind::user) {
      const bool matches = subject.pinned.empty() ? keyOf(subject.name) == keyOf(plan.name)
                                                  : subject.pinned == identity.id;
      return matches ? identity.id : "";
    }
    if (!subject.pinned.empty()) {
      const bool isMember =
          std::ranges::binary_search(identity.groups, subject.pinned, {}, &auth::Group::id);
      return isMember ? subject.pinned : "";
    }
    const std::string key = keyOf(subject.name);
    return groupIds.count(key) == 1 ? groupIds.find(key)->second : "";
  };

  for (const auto& [id, binding] : directory.bindings()) {
    if (binding.subject.provider != provider.id || directory.isRemoved(binding)) continue;
    std::string match = matchOf(binding.subject);
    if (match.empty()) continue;
    auth::Role& role = plan.roles[binding.environment];
    role = std::max(role, binding.role);
    if (binding.subject.pinned.empty()) plan.pins.emplace(id, std::move(match));
  }
  return plan;
}

}  // namespace signin
