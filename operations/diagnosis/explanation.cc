#include "operations/diagnosis/explanation.h"

namespace diagnosis {

api::Explanation shownExplanation(const Explanation& explanation) {
  api::Explanation shown{explanation.kind,
                         explanation.name,
                         std::string(nameOf(worstOf(explanation.steps))),
                         shownFindings(explanation.steps),
                         {},
                         explanation.logs};
  for (const scheduler::Candidate& each : explanation.placement.candidates)
    shown.nodes.push_back({each.name, true, "", each.reason});
  for (const scheduler::Rejection& each : explanation.placement.rejected)
    shown.nodes.push_back({each.name, false, std::string(each.filter), each.message});
  return shown;
}

}  // namespace diagnosis
