#pragma once

// Formats the responses of /drover/doctor and /drover/why.

#include <string>

#include "clients/api/diagnosis.h"

namespace cli {

// Returns one line for each finding, followed by its remedy. Nodes with the same finding share a
// line.
std::string doctorText(const api::DoctorReport& report, bool usesColor);
std::string whyText(const api::Explanation& explanation, bool usesColor);

// Whether stdout is a terminal and NO_COLOR is not set.
bool stdoutTakesColor();

}  // namespace cli
