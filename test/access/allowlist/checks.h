#pragma once

// What the tests of the allow-list share.

#include <criterion/criterion.h>

#include <string>
#include <vector>

#include "access/allowlist/containers.h"
#include "access/allowlist/requests.h"
#include "docker/merge_json.h"

namespace test {

inline allowlist::Rules devRules(std::vector<std::string> exceptions = {}) {
  return {"dev", std::move(exceptions), {2376, 7946}, {"10.192.0.0/10"}, {"192.0.2.7"}};
}

inline std::string withHost(const std::string& members) {
  return R"({"Image":"web","HostConfig":{)" + members + "}}";
}

inline std::string withLabel(const std::string& key, const std::string& value) {
  return R"({"Labels":{)" + docker::jsonString(key) + ":" + docker::jsonString(value) + "}}";
}

inline void expectRefused(const allowlist::Verdict& verdict, const std::string& field,
                          const std::string& input) {
  cr_expect(verdict.refusal.starts_with(field + ": ") && verdict.body.empty(),
            "%s: expected a refusal of %s, got \"%s\"", input.c_str(), field.c_str(),
            verdict.refusal.c_str());
}

inline void expectAllowed(const allowlist::Verdict& verdict, const std::string& input) {
  cr_expect(verdict.isAllowed(), "%s: %s", input.c_str(), verdict.refusal.c_str());
}

// "container db, volume data"
inline std::string referencesOf(const allowlist::Verdict& verdict) {
  const char* kinds[] = {"container ", "network ", "volume ", "secret ",
                         "config ",    "service ", "group "};
  std::string all;
  for (const allowlist::Reference& each : verdict.references)
    all.append(all.empty() ? "" : ", ")
        .append(kinds[static_cast<int>(each.kind)])
        .append(each.name);
  return all;
}

}  // namespace test
