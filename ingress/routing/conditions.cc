#include "ingress/routing/conditions.h"

#include <algorithm>
#include <utility>

namespace ingress {
namespace {

using labels::Condition;
using labels::Matcher;

bool isRootPrefix(const Matcher& matcher) {
  return matcher.kind == Matcher::Kind::pathPrefix && matcher.value == "/" && !matcher.isNot;
}

// A wildcard names a domain, and so has a dot.
bool isForAllHosts(const Matcher& matcher) {
  return matcher.kind == Matcher::Kind::host && matcher.isRegex &&
         matcher.value.find("\\.") == std::string::npos;
}

}  // namespace

std::string_view pathOf(const Condition& condition) {
  for (const Matcher& each : condition) {
    const bool isPath = each.kind == Matcher::Kind::path || each.kind == Matcher::Kind::pathPrefix;
    if (isPath && !each.isNot && !isRootPrefix(each)) return each.value;
  }
  return {};
}

bool coversRequests(const Condition& wide, const Condition& narrow) {
  return std::ranges::all_of(wide, [&narrow](const Matcher& each) {
    return isRootPrefix(each) || std::ranges::count(narrow, each) > 0;
  });
}

bool sharesRequests(const labels::Router& one, const labels::Router& other) {
  for (const Condition& mine : one.any) {
    if (std::ranges::any_of(mine, isForAllHosts)) continue;
    for (const Condition& theirs : other.any) {
      if (coversRequests(mine, theirs) && coversRequests(theirs, mine)) return true;
    }
  }
  return false;
}

bool hasPriorityOfOurLabels(const labels::Router& router) {
  size_t longest = 0;
  for (const Condition& condition : router.any) {
    size_t length = 0;
    for (const Matcher& each : condition) length += each.value.size();
    longest = std::max(longest, length);
  }
  return std::cmp_equal(router.priority, longest);
}

// The variables of nginx-proxy cannot set a priority.
bool hasDefaultPriority(const labels::Router& router) {
  return hasPriorityOfOurLabels(router) || std::cmp_equal(router.priority, router.rule.size()) ||
         router.rule.starts_with("VIRTUAL_HOST=");
}

}  // namespace ingress
