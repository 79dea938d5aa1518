#pragma once

// A spec as a flat list of the fields that differ from their defaults, so that two specs can be
// compared whichever client wrote them. Pure.

#include <map>
#include <string>

#include "workloads/apps/model/specs.h"

namespace apps {

struct Field {
  std::string value;
  bool isShown = false;   // the value cannot hold a password
  bool restarts = false;  // a change replaces tasks
};
// By names such as "Image", "Env.PORT" and "Resources.Limits.MemoryBytes".
using Fields = std::map<std::string, Field>;

Fields serviceFields(const std::string& spec);
Fields dataFields(const DataSpec& data);

}  // namespace apps
