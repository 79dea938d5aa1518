#pragma once

// Tells whether a non-admin wrote a container's request. Protection does not, because a member's
// container or service can become protected. Pure.

#include <algorithm>
#include <string_view>

#include "docker/create_request.h"
#include "docker/protection.h"

namespace docker {

// The `authorLabel` of a task whose template a non-admin wrote, but not its route labels.
inline constexpr const char* memberSpecAuthor = "member-spec";

inline bool isMemberAuthor(std::string_view author) {
  return author == memberAuthor || author == memberSpecAuthor;
}

inline bool isWrittenByMember(const CreateRequest& request) {
  return std::ranges::any_of(request.labels(), [](const auto& each) {
    return each.first == authorLabel && isMemberAuthor(each.second);
  });
}

}  // namespace docker
