#include "docker/protection.h"

#include <utility>

#include "docker/requested_labels.h"

namespace docker {
namespace {

// Inside a JSON string the quotes of the pattern would be escaped, so it matches only a member.
std::string withoutLabel(std::string json, const char* key) {
  const std::string start = std::string("\"") + key + "\":\"";
  std::string kept;
  size_t copied = 0;
  for (size_t at = json.find(start, 1); at != json.npos; at = json.find(start, at + 1)) {
    const size_t quote = json.find_first_of("\"\\", at + start.size());
    const char before = json[at - 1];
    if (quote == json.npos || json[quote] != '"' || (before != '{' && before != ',') || at < copied)
      continue;
    kept.append(json, copied, at - copied);
    const bool follows = kept.ends_with(',');
    if (follows) kept.pop_back();
    copied = quote + 1 + (!follows && json[quote + 1] == ',' ? 1 : 0);
  }
  if (copied == 0) return json;
  kept.append(json, copied);
  return kept;
}

}  // namespace

Protection requestedProtection(const std::function<bool(const char* label)>& isSet) {
  if (isSet(systemLabel) || isSet(rancherSystemLabel)) return Protection::system;
  return isSet(lockLabel) ? Protection::locked : Protection::none;
}

std::string protectionMark(Protection protection, std::string_view clusterId) {
  if (protection == Protection::none) return {};
  return std::string(protection == Protection::system ? "system:" : "locked:").append(clusterId);
}

Protection markedProtection(std::string_view mark, std::string_view clusterId) {
  for (Protection each : {Protection::locked, Protection::system}) {
    if (mark == protectionMark(each, clusterId)) return each;
  }
  return Protection::none;
}

std::string withoutProtectionMarks(std::string json) {
  for (const char* key : {protectionMarkLabel, authorLabel, protectedTaskLabel, requestMarkLabel})
    json = withoutLabel(std::move(json), key);
  return json;
}

std::string whyProtected(std::string_view action, std::string_view kind, std::string_view name,
                         Protection protection) {
  const std::string object = std::string(kind).append(" ").append(name);
  const std::string cause =
      protection == Protection::system
          ? "it is a system " + std::string(kind) + " (label io.drover.system)"
          : "it is locked (label io.drover.lock)";
  return "cannot " + std::string(action) + " " + object + ": " + cause +
         "; to override this, run the command as \"docker drover system COMMAND\"";
}

}  // namespace docker
