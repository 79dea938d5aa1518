#include "workloads/apps/templates/versions.h"

#include <algorithm>
#include <cctype>
#include <string>
#include <tuple>
#include <vector>

#include "base/api_error.h"

namespace templates {
namespace {

// Whether it is a word, the number of its digits, and its text. Numbers sort before words.
using VersionPart = std::tuple<bool, size_t, std::string_view>;

std::vector<VersionPart> versionParts(std::string_view text) {
  constexpr std::string_view digits = "0123456789", endOfWord = "0123456789.";
  std::vector<VersionPart> parts;
  while (!text.empty()) {
    if (text.front() == '.') {
      text.remove_prefix(1);
      continue;
    }
    const bool isWord = !digits.contains(text.front());
    std::string_view part =
        text.substr(0, isWord ? text.find_first_of(endOfWord) : text.find_first_not_of(digits));
    text.remove_prefix(part.size());
    while (part.starts_with('0')) part.remove_prefix(1);
    parts.emplace_back(isWord, isWord ? 0 : part.size(), part);
  }
  while (!parts.empty() && parts.back() == VersionPart()) parts.pop_back();  // 1.0 equals 1
  return parts;
}

// As in Semantic Versioning, a version with a suffix after "-" precedes the one without.
auto versionSortKey(std::string_view version) {
  if (version.starts_with('v')) version.remove_prefix(1);
  const size_t dash = std::min(version.find('-'), version.size());
  return std::tuple(versionParts(version.substr(0, dash)), dash == version.size(),
                    versionParts(version.substr(dash)));
}

// Removes one comparison, such as ">= 1.4", from the start of `range`, and evaluates it.
bool takeVersionComparison(std::string_view version, std::string_view& range) {
  const std::string_view sign = range.substr(0, range.find_first_not_of("<>=!"));
  range.remove_prefix(std::min(range.find_first_not_of(' ', sign.size()), range.size()));
  const std::string_view bound = range.substr(0, range.find_first_of(" |<>=!"));
  range.remove_prefix(bound.size());
  if (!bound.empty() && std::isalnum(static_cast<unsigned char>(bound.front()))) {
    const bool isBelow = isOlder(version, bound), isAbove = isOlder(bound, version);
    if (sign == "<") return isBelow;
    if (sign == "<=") return !isAbove;
    if (sign == ">") return isAbove;
    if (sign == ">=") return !isBelow;
    if (sign == "!" || sign == "!=") return isBelow || isAbove;
    if (sign.empty() || sign == "=" || sign == "==") return !isBelow && !isAbove;
  }
  throw base::ApiError(400, R"(upgrade_from must be a range of versions, such as ">=1.4 <2")");
}

}  // namespace

bool isOlder(std::string_view version, std::string_view than) {
  return versionSortKey(version) < versionSortKey(than);
}

bool isInRange(std::string_view version, std::string_view range) {
  bool anyHolds = false, allHold = true, hasComparison = false;
  while (!range.empty()) {
    if (range.front() == ' ') {
      range.remove_prefix(1);
    } else if (hasComparison && range.starts_with("||") &&
               range.find_first_not_of(' ', 2) != range.npos) {
      range.remove_prefix(2);
      anyHolds |= allHold;
      allHold = true;
      hasComparison = false;
    } else {
      allHold &= takeVersionComparison(version, range);
      hasComparison = true;
    }
  }
  return anyHolds || allHold;
}

}  // namespace templates
