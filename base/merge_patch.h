#pragma once

// JSON merge patch (RFC 7396). For source files only: it shows RapidJSON's types.

#include "base/json.h"

namespace base {

// Changes `target`, which lives in `memory`. Recurses as deep as `changes` is nested.
inline void mergePatch(rapidjson::Value& target, const rapidjson::Value& changes,
                       rapidjson::Document::AllocatorType& memory) {
  if (!changes.IsObject()) {
    target.CopyFrom(changes, memory);
    return;
  }
  if (!target.IsObject()) target.SetObject();
  for (const auto& each : changes.GetObject()) {
    if (each.value.IsNull()) {
      target.RemoveMember(each.name);
      continue;
    }
    if (!target.HasMember(each.name))
      target.AddMember(rapidjson::Value(each.name, memory), rapidjson::Value(), memory);
    mergePatch(target[each.name], each.value, memory);
  }
}

}  // namespace base
