#pragma once

// Reads storage labels, and where they come from. Pure.

#include <string>

#include "base/json.h"
#include "labels/storage_policy.h"
#include "storage/model/volume.h"

namespace storage {

// The storage labels that containers give to a volume, a directory or a dump.
struct LabelSource {
  labels::Labels labels;
  std::string name, project;
  std::string overruled = {};  // another source, whose labels differ
  bool differsFrom(const Volume& volume) const;
};

// Returns the storage labels among the member "Labels".
labels::Labels labelsIn(const rapidjson::Value& volume);
// Returns "service NAME" or "container NAME".
std::string sourceNameOf(const labels::Labels& given, const std::string& name);
// Returns the stack or the Compose project, if there is one.
std::string projectOf(const labels::Labels& given);
// Whether it is a container of `docker compose run`, which has the labels of its service.
bool isOneOff(const labels::Labels& given);
// Returns the labels on which all writers of a volume must agree.
labels::Labels policyLabelsOf(const labels::Labels& container);

}  // namespace storage
