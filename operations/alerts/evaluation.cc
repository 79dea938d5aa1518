#include "operations/alerts/evaluation.h"

#include <algorithm>

#include "operations/alerts/conditions.h"

namespace alerts {
namespace {

// The leader takes over from a node that is down or was removed.
bool isEvaluatedHere(const Alert& alert, const Facts& facts) {
  if (alert.owner == facts.self.id) return true;
  return facts.isLeader && std::ranges::none_of(facts.nodes, [&](const NodeFacts& node) {
           return node.isUp && node.id == alert.owner;
         });
}

template <class Key>
base::Time startOf(const std::map<Key, base::Time>& timers, const Key& key, base::Time now) {
  const auto running = timers.find(key);
  return running == timers.end() ? now : running->second;
}

Alert newAlert(const Subject& subject, const Finding& finding, int64_t now) {
  const std::string id = shortIdOf(subject.rule + "\n" + subject.object + "\n" + subject.node +
                                   "\n" + std::to_string(now));
  return {id, subject, finding.message, finding.owner, now};
}

}  // namespace

Evaluation evaluate(const Rules& rules, const Silences& silences, const Facts& facts,
                    const Alerts& alerts, const Timers& before, base::Time now) {
  const Findings findings = findingsOf(rules, facts);
  std::set<std::string> downNodes;
  for (const NodeFacts& node : facts.nodes) {
    if (!node.isUp) downNodes.insert(node.name);
  }
  Evaluation result;
  auto isReached = [&](base::Time deadline) {
    if (deadline > now) result.nextAt = std::min(result.nextAt, deadline);
    return deadline <= now;
  };

  std::set<Subject> firing;
  for (const Alert& alert : alerts) {
    if (!alert.isFiring()) continue;
    const Subject& subject = *firing.insert(alert.subject).first;
    if (!facts.hasQuorum || !isEvaluatedHere(alert, facts) || isSuppressed(subject, downNodes))
      continue;
    if (findings.bySubject.contains(subject)) {
      if (alert.sender.empty() && !isSilenced(subject, silences))
        result.decisions.release.insert(alert.id);
    } else if (!findings.undecidedRules.contains(subject.rule)) {
      const base::Time since = startOf(before.healthySince, alert.id, now);
      result.timers.healthySince[alert.id] = since;
      if (isReached(since + recoveryTime)) result.decisions.resolve.insert(alert.id);
    }
  }

  for (const auto& [subject, finding] : findings.bySubject) {
    if (!finding.isFailing || firing.contains(subject) || isSuppressed(subject, downNodes))
      continue;
    const base::Time since = startOf(before.failingSince, subject, now);
    result.timers.failingSince[subject] = since;
    if (isReached(since + rules.at(subject.rule).duration))
      result.decisions.fire.push_back(newAlert(subject, finding, facts.now));
  }
  return result;
}

}  // namespace alerts
