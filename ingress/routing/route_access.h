#pragma once

// Keeps the route labels of members away from protected containers. A route can exist before its
// backend and can name it in many ways, so the plan is checked rather than the request. Pure.

#include <string>
#include <vector>

#include "ingress/routing/route_servers.h"

namespace ingress {

inline constexpr const char* memberSuffix = "@member";
// Follows a reference that could mean an admin's middleware or a member's guard.
inline constexpr const char* ambiguousSuffix = "@ambiguous";

// Returns whether both are of one service, project or stack.
bool belongTogether(const Served& first, const Served& second);
// Returns false if a member wrote the labels of `from`, and `to` is a protected container that does
// not belong together with it.
bool mayRouteTo(const Served& from, const Served& to);
std::string whyNoRouteTo(const Served& from, const Served& to);
std::string whyNoMemberMiddleware(const std::string& name);

// Renames a member's router, service or middleware to NAME@member if a protected container defines
// that name or uses that middleware. It then neither replaces nor conflicts with the other one. The
// routes that are changed are first saved in Served::labeled.
void separateMemberNames(AllServed& all);

// Removes the backends that one of the definers may not send requests to. Returns why, or an empty
// string.
std::string removeForbidden(const Served& routerDefiner, const Served& serviceDefiner,
                            std::vector<Member>& backends);

}  // namespace ingress
