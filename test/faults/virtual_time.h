#pragma once

// The clocks of this whole process. They stand still until they are told to go on, so that minutes
// of a cluster's life take seconds. Libraries read them, too, since their calls of the C library
// come here. What processors spent is as it is.

#include <chrono>

namespace faults {

void letPass(std::chrono::milliseconds time);
// Since the process began.
std::chrono::milliseconds passed();

// From now on the date is wrong by so much, as on the host whose code runs.
void skewDate(std::chrono::milliseconds skew);

}  // namespace faults
