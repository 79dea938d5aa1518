#pragma once

// Looking into the JSON of specs, where whatever is missing is as good as empty. For source files
// only: it shows the library's types.

#include <algorithm>

#include "base/json.h"

namespace services {

// An empty object if there is none, as for Go.
inline const rapidjson::Value& part(const rapidjson::Value& object, const char* name) {
  static const rapidjson::Value nothing(rapidjson::kObjectType);
  const rapidjson::Value* found = base::member(object, name);
  return found && found->IsObject() ? *found : nothing;
}

// A whole number that may be below 0; `otherwise` if there is none.
inline int64_t whole(const rapidjson::Value& object, const char* name, int64_t otherwise = 0) {
  const rapidjson::Value* found = base::member(object, name);
  return found && found->IsInt64() ? found->GetInt64() : otherwise;
}

inline double real(const rapidjson::Value& object, const char* name) {
  const rapidjson::Value* found = base::member(object, name);
  return found && found->IsNumber() ? found->GetDouble() : 0;
}

inline bool isGiven(const rapidjson::Value& object, const char* name) {
  const rapidjson::Value* found = base::member(object, name);
  return found && !found->IsNull();
}

inline constexpr rapidjson::SizeType maxListSize = 1024;

// The first thousand elements of a list.
template <class Visit>
void each(const rapidjson::Value& object, const char* name, Visit visit) {
  const rapidjson::Value* list = base::member(object, name);
  if (!list || !list->IsArray()) return;
  for (rapidjson::SizeType i = 0; i < std::min(list->Size(), maxListSize); i++) visit((*list)[i]);
}

// Returns the object whose member Networks counts: the task template, or the spec itself if only
// its deprecated top-level member lists networks.
inline const rapidjson::Value& networksParent(const rapidjson::Value& spec) {
  auto listsNetworks = [](const rapidjson::Value& object) {
    const rapidjson::Value* list = base::member(object, "Networks");
    return list && list->IsArray() && !list->Empty();
  };
  const rapidjson::Value& task = part(spec, "TaskTemplate");
  return listsNetworks(spec) && !listsNetworks(task) ? spec : task;
}

// Calls `visit` with each network attachment of the spec, in both places, so that it can change it.
template <class Visit>
void eachAttachment(rapidjson::Value& spec, Visit visit) {
  rapidjson::Value* task = base::member(spec, "TaskTemplate") ? &spec["TaskTemplate"] : nullptr;
  for (rapidjson::Value* parent : {&spec, task}) {
    if (!parent || !base::member(*parent, "Networks") || !(*parent)["Networks"].IsArray()) continue;
    for (rapidjson::Value& attachment : (*parent)["Networks"].GetArray()) {
      if (attachment.IsObject()) visit(attachment);
    }
  }
}

inline std::string textOf(const rapidjson::Value& json) {
  base::JsonWriter writer;
  return writer.value(json).text();
}

struct ServicePort;
// Reads one element of EndpointSpec.Ports.
ServicePort readPort(const rapidjson::Value& json);

// A ServiceSpec of Docker's API. A request parses it once, and passes it on as this document.
struct ServiceSpec {
  explicit ServiceSpec(std::string_view text) : json(base::parseJson(text)) {}
  explicit ServiceSpec(const rapidjson::Value& value) { json.CopyFrom(value, json.GetAllocator()); }
  ServiceSpec(const ServiceSpec& other) : ServiceSpec(other.json) {}
  ServiceSpec(ServiceSpec&&) = default;

  std::string text() const { return textOf(json); }

  rapidjson::Document json;  // not an object if the text is not JSON
};

}  // namespace services
