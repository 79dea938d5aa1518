#pragma once

// Formats the responses of /drover/doctor and /drover/why.

#include <string>

#include "base/json.h"

namespace cli {

// Returns one line for each finding, followed by its remedy. Nodes with the same finding share a
// line.
std::string doctorText(const rapidjson::Value& report, bool usesColor);
std::string whyText(const rapidjson::Value& explanation, bool usesColor);

// Whether stdout is a terminal and NO_COLOR is not set.
bool stdoutTakesColor();

}  // namespace cli
