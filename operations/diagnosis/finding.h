#pragma once

// The result of one check of `doctor`, or of one step of `why`. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "clients/api/diagnosis.h"

namespace diagnosis {

enum class Severity { ok, warning, failure };

struct Finding {
  std::string check;  // a short name, such as "disk"
  Severity severity = Severity::ok;
  std::string message;
  std::string remedy = {};  // empty only if the check passed
  std::string node = {};    // the name of the node that it is about; empty for the cluster
  bool operator==(const Finding&) const = default;
};
using Findings = std::vector<Finding>;

inline Finding ok(std::string check, std::string message) {
  return {std::move(check), Severity::ok, std::move(message)};
}
inline Finding warning(std::string check, std::string message, std::string remedy) {
  return {std::move(check), Severity::warning, std::move(message), std::move(remedy)};
}
inline Finding failure(std::string check, std::string message, std::string remedy) {
  return {std::move(check), Severity::failure, std::move(message), std::move(remedy)};
}

void append(Findings& all, Findings more);
Severity worstOf(const Findings& findings);
std::string_view nameOf(Severity severity);
// Returns "a, b, c".
std::string listOf(const std::vector<std::string>& words);

std::vector<api::Finding> shownFindings(const Findings& findings);
Findings readFindings(const rapidjson::Value& object, const char* member);

}  // namespace diagnosis
