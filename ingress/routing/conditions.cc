#include "ingress/routing/conditions.h"

#include <re2/re2.h>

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
  return matcher.kind == Matcher::Kind::host && matcher.isRegex && !matcher.value.contains("\\.");
}

bool isLiteralPath(const Matcher& matcher) {
  return !matcher.isRegex &&
         (matcher.kind == Matcher::Kind::path || matcher.kind == Matcher::Kind::pathPrefix);
}

// The wildcard of VIRTUAL_HOST spans several labels, and ours only one.
std::string deepWildcard(std::string expression) {
  constexpr std::string_view oneLabel = "[^.]+";
  if (const size_t at = expression.find(oneLabel); at != std::string::npos)
    expression.replace(at, oneLabel.size(), ".+");
  return expression;
}

// Returns whether all requests that pass `known` pass `test`, or none of them. Returns nothing if
// some may. Negations are ignored.
std::optional<bool> positiveOutcome(const Matcher& known, const Matcher& test) {
  if (isLiteralPath(known) && isLiteralPath(test)) {
    if (test.kind == Matcher::Kind::pathPrefix && known.value.starts_with(test.value)) return true;
    if (known.kind == Matcher::Kind::path) return known.value == test.value;
    return test.value.starts_with(known.value) ? std::nullopt : std::optional(false);
  }
  if (known.kind != Matcher::Kind::host || test.kind != Matcher::Kind::host) return std::nullopt;
  if (known.isRegex) {
    const bool isSame = test.isRegex && deepWildcard(known.value) == deepWildcard(test.value);
    return isSame ? std::optional(true) : std::nullopt;
  }
  if (!test.isRegex) return known.value == test.value;
  const RE2 expression("(?i)" + test.value, RE2::Quiet);
  if (!expression.ok()) return std::nullopt;
  return RE2::PartialMatch(known.value, expression);
}

std::optional<bool> outcomeOf(const Matcher& known, const Matcher& test) {
  if (known == test || isRootPrefix(test)) return true;
  const std::optional<bool> passes = known.isNot ? std::nullopt : positiveOutcome(known, test);
  return passes ? std::optional(*passes != test.isNot) : std::nullopt;
}

}  // namespace

std::optional<Condition> intersection(const Condition& one, const Condition& other) {
  Condition both = one;
  for (const Matcher& added : other) {
    bool isImplied = isRootPrefix(added);
    for (const Matcher& each : one) {
      const std::optional<bool> passes = outcomeOf(each, added);
      if (passes == false || outcomeOf(added, each) == false) return std::nullopt;
      isImplied = isImplied || passes.has_value();
    }
    if (isImplied) continue;
    std::erase_if(both, [&added](const Matcher& each) { return outcomeOf(added, each) == true; });
    both.push_back(added);
  }
  return both;
}

std::string_view pathOf(const Condition& condition) {
  for (const Matcher& each : condition) {
    const bool isPath = each.kind == Matcher::Kind::path || each.kind == Matcher::Kind::pathPrefix;
    if (isPath && !each.isNot && !isRootPrefix(each)) return each.value;
  }
  return {};
}

bool coversRequests(const Condition& wide, const Condition& narrow) {
  return std::ranges::all_of(wide, [&narrow](const Matcher& each) {
    return isRootPrefix(each) || std::ranges::contains(narrow, each);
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
