#pragma once

// Roles, and the permission that each action needs. Pure.

#include <optional>
#include <string_view>

#include "cluster/catalog/principal.h"

namespace auth {

using catalog::Role;

// From `view` on, each permission belongs to one role and to the roles above it.
enum class Permission {
  anonymous,  // needs no credential
  self,       // needs a valid credential, but no role
  view,
  operate,
  deploy,
  manage,
  admin,
};

std::string_view nameOf(Role role);
std::string_view nameOf(Permission permission);
// Returns nothing for an unknown name and for "none".
std::optional<Role> parseRole(std::string_view name);

// Returns the lowest role that has the permission.
Role roleFor(Permission permission);

struct ActionRule {
  Permission permission = Permission::admin;
  bool isAudited = true;  // the action changes something, or reads what can hold secrets
};
// `action` is a route's KIND.VERB. Returns nothing for an action that is not classified.
std::optional<ActionRule> ruleOf(std::string_view action);

}  // namespace auth
