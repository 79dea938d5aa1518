#pragma once

// Secrets and configs: bytes with a name that the cluster keeps for services, as objects of the
// cluster as a whole under the keys secret/<id> and config/<id>. Both are the same but for their
// bounds, and for who is shown what they hold. A value; pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/object_kind.h"

namespace services {

enum class DataKind { secret, config };
// "secret", "config".
std::string_view nameOf(DataKind kind);

struct DataObject {
  std::string id;
  uint64_t index = 0;   // of the object's version
  std::string spec;     // SecretSpec or ConfigSpec, JSON, with its Data
  std::string created;  // RFC 3339
  std::string updated;
  // The id of the one with other data that has its name by now. It stays for services that may go
  // back to it.
  std::string successor;

  // ---- read of the spec
  std::string name;
  std::map<std::string, std::string> labels;
  bool isTemplate = false;  // to be filled in for each task
  bool operator==(const DataObject&) const = default;
};

std::string encode(const DataObject& object);
// Nothing for what is no such value.
std::optional<DataObject> decodeData(std::string_view id, uint64_t index, std::string_view value);
catalog::ObjectKind<DataObject> objectKindOf(DataKind kind);

// What it holds.
std::string dataOf(const DataObject& object);

// Why a client cannot have such a one, in dockerd's words; empty if he can.
std::string dataFault(DataKind kind, std::string_view spec);
// As the API shows it: a secret without its data.
std::string shown(DataKind kind, const DataObject& object);

}  // namespace services
