#pragma once

// Decides which alerts this node fires and resolves, from the facts and from how long they have
// held. Pure.

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "base/time.h"
#include "operations/alerts/alert.h"
#include "operations/alerts/facts.h"
#include "operations/alerts/rule.h"
#include "operations/alerts/silence.h"

namespace alerts {

// For so long a subject must be healthy before its alert resolves.
inline constexpr seconds recoveryTime(10);

// What one evaluation passes to the next.
struct Timers {
  std::map<Subject, base::Time> failingSince;
  std::map<std::string, base::Time> healthySince;  // by the ID of a firing alert
};

struct Decisions {
  Alerts fire;
  std::set<std::string> resolve;  // IDs
  std::set<std::string> release;  // IDs of firing alerts whose silence has ended

  bool empty() const { return fire.empty() && resolve.empty() && release.empty(); }
};

struct Evaluation {
  Decisions decisions;
  Timers timers;
  base::Time nextAt = base::Time::max();  // when the first of the timers runs out
};

// `alerts`: those of the whole cluster. `silences`: the unexpired ones.
Evaluation evaluate(const Rules& rules, const Silences& silences, const Facts& facts,
                    const Alerts& alerts, const Timers& before, base::Time now);

}  // namespace alerts
