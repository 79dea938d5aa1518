#pragma once

// Refuses the request of a non-admin that involves a protected object. The functions throw
// base::ApiError, and `restrictions` must outlive their tasks.

#include <string>
#include <vector>

#include "base/api_error.h"
#include "cluster/catalog/restrictions.h"

namespace catalog {

// `subject` names the object, as in "service web".
[[noreturn]] inline void refuseProtected(const std::string& subject, const std::string& why) {
  throw base::ApiError(403, subject + " is protected, so only an admin can use it (" + why + ")");
}

inline base::Task<> requireUnprotected(const Restrictions& restrictions,
                                       std::vector<allowlist::Reference> references) {
  constexpr const char* kinds[] = {"container ", "network ", "volume ",          "secret ",
                                   "config ",    "service ", "stack or project "};
  if (!restrictions.protectedObjects) co_return;
  for (const allowlist::Reference& each : references) {
    const std::string why = co_await restrictions.protectedObjects->whyProtected(each);
    if (why.empty()) continue;
    const std::string subject = kinds[static_cast<size_t>(each.kind)] + each.name;
    refuseProtected(each.field.empty() ? subject : std::string(each.field).append(": ") + subject,
                    why);
  }
}

inline base::Task<> requireUnprotected(const Restrictions& restrictions,
                                       allowlist::Reference::Kind kind, std::string name) {
  std::vector<allowlist::Reference> one(1);
  one.front().kind = kind;
  one.front().name = std::move(name);
  return requireUnprotected(restrictions, std::move(one));
}

// `groups` are names of Compose projects and stacks.
inline base::Task<> requireUnprotected(const Restrictions& restrictions,
                                       std::vector<allowlist::Reference> references,
                                       std::vector<std::string> groups) {
  if (!restrictions.protectedObjects) co_return;
  for (const std::string& each : groups) {
    const std::string why = co_await restrictions.protectedObjects->whyGroupProtected(each);
    if (!why.empty()) refuseProtected("stack or project " + each, why);
  }
  co_await requireUnprotected(restrictions, std::move(references));
}

}  // namespace catalog
