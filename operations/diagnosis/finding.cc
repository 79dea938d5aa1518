#include "operations/diagnosis/finding.h"

#include <algorithm>

namespace diagnosis {

void append(Findings& all, Findings more) {
  std::ranges::move(more, std::back_inserter(all));
}

Severity worstOf(const Findings& findings) {
  Severity worst = Severity::ok;
  for (const Finding& each : findings) worst = std::max(worst, each.severity);
  return worst;
}

std::string_view nameOf(Severity severity) {
  constexpr std::string_view names[] = {"ok", "warning", "failure"};
  return names[static_cast<size_t>(severity)];
}

std::string listOf(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& each : words) text.append(text.empty() ? "" : ", ").append(each);
  return text;
}

std::vector<api::Finding> shownFindings(const Findings& findings) {
  std::vector<api::Finding> all;
  for (const Finding& each : findings)
    all.push_back(
        {each.check, std::string(nameOf(each.severity)), each.node, each.message, each.remedy});
  return all;
}

Findings readFindings(const rapidjson::Value& object, const char* member) {
  Findings findings;
  for (const rapidjson::Value& each : base::elements(object, member)) {
    Severity severity = Severity::failure;
    for (Severity known : {Severity::ok, Severity::warning}) {
      if (base::text(each, "Status") == nameOf(known)) severity = known;
    }
    findings.push_back(
        {std::string(base::text(each, "Check")), severity, std::string(base::text(each, "Message")),
         std::string(base::text(each, "Remedy")), std::string(base::text(each, "Node"))});
  }
  return findings;
}

}  // namespace diagnosis
