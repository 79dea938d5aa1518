#pragma once

// Remembers the node on which a slot wrote to an absolute bind mount. A slot's tasks show this too,
// but they are gone once the service is scaled down or removed. Pure.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "workloads/services/spec/task_volumes.h"

namespace services {

// By the name of a volume, or by a key of bindKeysOf().
using StoredHomes = std::map<std::string, StoredHome>;
using ServiceExists = std::function<bool(const std::string& name)>;

// Returns SERVICE/SLOT/PATH, which is no name of a volume, for each of the task's first
// directories. High slots have none, so that a large service does not fill the stored object.
std::vector<std::string> bindKeysOf(const Service& service, const Task& task,
                                    const TaskVolumes& volumes);
std::string bindKeyOf(const std::string& service, uint64_t slot, std::string_view path);
// Returns such a key for the slot's copy of a volume whose name the replicas share, or none.
std::vector<std::string> copyKeysOf(const Service& service, const Task& task,
                                    const TaskVolumes& volumes);
bool isBindKey(const std::string& key);

// Returns the key's home, or else that of a removed service of the same stack with this slot and
// path, or nullptr.
const StoredHome* findBindHome(const StoredHomes& homes, const std::string& key,
                               const std::string& stack, const ServiceExists& exists);

// Keeps only the most recent homes of the services that no longer exist.
void trimBindHomes(StoredHomes& homes, const ServiceExists& exists);

}  // namespace services
