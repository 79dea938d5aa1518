#pragma once

// A response as one of the types of clients/api, together with the JSON that the server sent. The
// JSON is for --format json, because a server of another release can have other members. Pure.

#include <utility>
#include <vector>

#include "base/fields.h"

namespace cli {

using Json = rapidjson::Value;

// An element of a list in a Reply, which must outlive it.
template <class T>
struct Item {
  const T* value;
  const Json* sent;
};

template <class T>
std::vector<Item<T>> itemsOf(const std::vector<T>& values, const Json& sent) {
  std::vector<Item<T>> items;
  items.reserve(values.size());
  for (const T& each : values) items.push_back({&each, &base::elements(sent)[items.size()]});
  return items;
}

// Returns the JSON from which `member`, a field of `object`, was decoded, or null.
const Json& sentMember(const Json& sent, const base::JsonType& type, const void* object,
                       const void* member);

template <class T>
struct Reply : T {
  explicit Reply(rapidjson::Document json) : T(base::decodeJson<T>(json)), sent(std::move(json)) {}

  const Json& sentAs(const auto& member) const {
    return sentMember(sent, base::JsonTypeOf<T>::type, static_cast<const T*>(this), &member);
  }
  // Return the elements of a response that is a list, or of one of its members.
  auto items() const { return itemsOf(static_cast<const T&>(*this), sent); }
  auto items(const auto& member) const { return itemsOf(member, sentAs(member)); }

  rapidjson::Document sent;
};

}  // namespace cli
