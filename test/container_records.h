#pragma once

// Containers as their records tell of them.

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/local_containers.h"

namespace test {

// An id that begins so.
inline std::string containerId(const std::string& begin) {
  return begin + std::string(64 - begin.size(), '0');
}

// False if that is no record of this container, or the container was removed.
inline bool putRecord(catalog::ContainerIndex& index, const cluster::NodeId& owner,
                      const std::string& id, std::string_view record, uint64_t version) {
  std::optional<catalog::ContainerFacts> facts = catalog::containerFacts(id, record);
  return facts && index.put(owner, id, std::move(*facts), version);
}

// What the engine says of a container of its own; nothing happens if that cannot be read.
inline void inspect(catalog::LocalContainers& own, const std::string& id, std::string_view json) {
  using catalog::LocalContainers;
  if (std::optional<LocalContainers::Told> told = LocalContainers::read(id, json))
    own.inspected(id, std::move(*told));
}

}  // namespace test
