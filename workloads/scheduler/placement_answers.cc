#include "workloads/scheduler/placement_answers.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "base/json.h"
#include "docker/merge_json.h"

namespace scheduler {

std::string whyNotEverywhere(const std::string& alone) {
  return "this global container depends on a container that is neither global nor its sidekick (" +
         alone + "), so it runs only on that container's node";
}

std::string whyNotPublished(const labels::Policy& policy) {
  auto isSctpEverywhere = [](const labels::PortRequest& each) {
    bool isAny = each.ip.empty() || each.ip == "0.0.0.0" || each.ip == "::";
    return each.protocol == labels::Protocol::sctp && isAny;
  };
  if (policy.publishesOnHost ||
      std::none_of(policy.ports.begin(), policy.ports.end(), isSctpEverywhere))
    return {};
  return "SCTP ports cannot be published on every node: add the label io.drover.publish=host to "
         "publish them on the container's own node";
}

std::string withWarnings(const std::string& body, const std::vector<std::string>& warnings) {
  std::optional<docker::JsonObject> object = docker::JsonObject::parse(body);
  if (warnings.empty() || !object) return body;
  std::vector<std::string> texts;
  texts.reserve(warnings.size());
  for (const std::string& each : warnings) texts.push_back(docker::jsonString(each));
  std::vector<std::string_view> all =
      docker::jsonElements(object->find("Warnings")).value_or(std::vector<std::string_view>());
  all.insert(all.end(), texts.begin(), texts.end());
  object->set("Warnings", docker::jsonList(all));
  return object->text();
}

api::Placement explanation(const Placement& placement, const std::vector<std::string>& warnings) {
  api::Placement shown{{}, {}, warnings};
  for (const Candidate& each : placement.candidates)
    shown.candidates.push_back({each.id, each.name, each.reason});
  for (const Rejection& each : placement.rejected)
    shown.rejected.push_back({each.id, each.name, std::string(each.filter), each.message});
  return shown;
}

}  // namespace scheduler
