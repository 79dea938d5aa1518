#pragma once

// A kind of cluster object, declared beside the type that it stores. See object_store.h.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/object_service.h"

namespace catalog {

template <class T>
struct ObjectKind {
  // An object's key is the prefix and its ID. A kind with a single object uses the empty ID.
  std::string_view prefix;
  // Returns nothing for a value that is invalid, which then counts as missing.
  std::optional<T> (*decode)(std::string_view id, const cluster::ObjectVersion& stored);
  std::string (*encode)(const T& object);
  bool isConfidential = false;  // never sent in a datagram

  std::string key(std::string_view id) const { return std::string(prefix).append(id); }
};

// A kind whose objects are stored as they are.
constexpr ObjectKind<std::string> textKind(std::string_view prefix, bool isConfidential = false) {
  return {prefix, [](std::string_view, const auto& stored) { return std::optional(stored.value); },
          [](const std::string& text) { return text; }, isConfidential};
}

}  // namespace catalog
