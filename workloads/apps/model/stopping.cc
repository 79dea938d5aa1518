#include "workloads/apps/model/stopping.h"

#include "base/size.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

// Its value is the number of replicas before the stop.
constexpr const char* stoppedLabel = "io.drover.stopped";
// A global service has no count, so it gets a constraint that no node meets.
constexpr const char* stoppedConstraint = "node.id==stopped";

}  // namespace

bool isStopped(const std::string& spec) {
  return spec.contains(stoppedLabel) && base::member(JsonEdit(spec)["Labels"], stoppedLabel);
}

bool wantsTasks(const std::string& spec) {
  const JsonEdit json(spec);
  const Json& replicas = json["Mode.Replicated.Replicas"];
  return replicas.IsUint64() ? replicas.GetUint64() > 0 : !isStopped(spec);
}

std::string stoppedSpec(const std::string& text) {
  JsonEdit spec(startedSpec(text));
  const std::string count = plainText(spec["Mode.Replicated.Replicas"]);
  if (spec["Mode.Global"].IsObject()) {
    spec.append("TaskTemplate.Placement.Constraints", textValue(stoppedConstraint));
  } else if (spec["Mode.Replicated"].IsObject()) {
    spec.setNumber("Mode.Replicated.Replicas", 0);
  } else if (!services::readSpec(services::ServiceSpec(text)).isScheduled) {
    return text;
  }
  return spec.setMember("Labels", stoppedLabel, textValue(count)).text();
}

std::string startedSpec(const std::string& text) {
  if (!isStopped(text)) return text;
  JsonEdit spec(text);
  Labels own = textMembers(spec["Labels"]);
  if (base::isZero(spec["Mode.Replicated"], "Replicas"))
    spec.set("Mode.Replicated.Replicas", Json(base::parseCount(own[stoppedLabel]).value_or(1)));
  own.erase(stoppedLabel);
  std::vector<std::string> constraints = base::texts(spec["TaskTemplate.Placement"], "Constraints");
  if (std::erase(constraints, stoppedConstraint) > 0)
    spec.setTexts("TaskTemplate.Placement.Constraints", constraints);
  return spec.setLabels("Labels", own).text();
}

}  // namespace apps
