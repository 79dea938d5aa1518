#include "workloads/services/spec/data_object.h"

#include <algorithm>
#include <cctype>

#include "base/base64.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr size_t maxName = 64;
constexpr size_t maxSecret = 500 * 1024,
                 maxConfig = 1000 * 1024;  // bytes, from which on it is too much

bool isDataName(std::string_view name) {
  auto fits = [](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || each == '-' || each == '_' ||
           each == '.';
  };
  auto ends = [](char each) { return std::isalnum(static_cast<unsigned char>(each)) != 0; };
  return !name.empty() && name.size() <= maxName && ends(name.front()) && ends(name.back()) &&
         std::all_of(name.begin(), name.end(), fits);
}

void readDataSpec(DataObject& object, const rapidjson::Value& spec) {
  object.name = base::text(spec, "Name");
  if (const rapidjson::Value* labels = base::member(spec, "Labels"); labels && labels->IsObject()) {
    for (const auto& each : labels->GetObject()) {
      if (each.value.IsString())
        object.labels.emplace(base::asText(each.name), base::asText(each.value));
    }
  }
  const rapidjson::Value* filled = base::member(spec, "Templating");
  object.isTemplate = filled && !base::text(*filled, "Name").empty();
}

}  // namespace

std::string_view nameOf(DataKind kind) {
  return kind == DataKind::secret ? "secret" : "config";
}

catalog::ObjectKind<DataObject> objectKindOf(DataKind kind) {
  return {kind == DataKind::secret ? "secret/" : "config/",
          [](std::string_view id, const auto& stored) {
            return decodeData(id, stored.index, stored.value);
          },
          encode, true};
}

std::string encode(const DataObject& object) {
  base::JsonWriter json;
  json.object().raw("Spec", object.spec).member("Created", object.created);
  if (!object.successor.empty()) json.member("Successor", object.successor);
  return json.member("Updated", object.updated).endObject().text();
}

std::optional<DataObject> decodeData(std::string_view id, uint64_t index, std::string_view value) {
  const rapidjson::Document json = base::parseJson(value);
  const rapidjson::Value* spec = base::member(json, "Spec");
  if (!spec || !spec->IsObject() || id.empty()) return std::nullopt;
  DataObject object;
  object.id = id;
  object.index = index;
  object.spec = textOf(*spec);
  object.created = base::text(json, "Created");
  object.updated = base::text(json, "Updated");
  object.successor = base::text(json, "Successor");
  readDataSpec(object, *spec);
  return object;
}

std::string dataOf(const DataObject& object) {
  const rapidjson::Document spec = base::parseJson(object.spec);
  return base::fromBase64(base::text(spec, "Data")).value_or("");
}

std::string dataFault(DataKind kind, std::string_view text) {
  const rapidjson::Document spec = base::parseJson(text);
  const std::string what(nameOf(kind));
  if (!spec.IsObject()) return "invalid JSON";
  if (!isDataName(base::text(spec, "Name")))
    return "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end "
           "character must be [a-zA-Z0-9]";
  const rapidjson::Value* driver = base::member(spec, "Driver");
  if (driver && driver->IsObject() && !base::text(*driver, "Name").empty())
    return "secret drivers are not supported";
  std::optional<std::string> data = base::fromBase64(base::text(spec, "Data"));
  size_t most = kind == DataKind::secret ? maxSecret : maxConfig;
  if (!data) return "illegal base64 data in Data";
  if (data->empty() || data->size() >= most)
    return what + " data must be larger than 0 and less than " + std::to_string(most) + " bytes";
  return {};
}

std::string shown(DataKind kind, const DataObject& object) {
  rapidjson::Document spec = base::parseJson(object.spec);
  if (kind == DataKind::secret && spec.IsObject() && spec.HasMember("Data"))
    spec.RemoveMember("Data");
  base::JsonWriter json;
  json.object().member("ID", object.id).object("Version").member("Index", object.index).endObject();
  json.member("CreatedAt", object.created).member("UpdatedAt", object.updated);
  return json.member("Spec", spec).endObject().text();
}

}  // namespace services
