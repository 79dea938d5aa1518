#pragma once

// The clocks of this whole process. After stopClocks() they advance only through letPass(), so that
// minutes of a cluster's life take seconds. Libraries read them too, because their calls to the C
// library are interposed. CPU time clocks stay real.

#include <chrono>

namespace faults {

// Stops the clocks, at `date` and at a fixed time since boot. Later calls have no effect.
void stopClocks(std::chrono::system_clock::time_point date);

void letPass(std::chrono::milliseconds time);
// Since the clocks stopped.
std::chrono::milliseconds passed();

// From now on the date is wrong by so much, as on the host whose code runs.
void skewDate(std::chrono::milliseconds skew);

}  // namespace faults
