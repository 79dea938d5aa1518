#include "workloads/apps/catalog_object.h"

#include "base/json.h"

namespace apps {

std::optional<CatalogObject> decodeCatalog(std::string_view id,
                                           const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  if (id.empty() || !json.IsObject()) return std::nullopt;
  const auto text = [&json](const char* name) { return std::string(base::text(json, name)); };
  // Not readGitRemote(): the remote was checked when it was added, and every request decodes it.
  return CatalogObject{std::string(id),
                       text("Name"),
                       {text("URL"), text("Ref"), text("Dir"), text("Secret"), text("CA"),
                        text("HostKey"), base::isTrue(json, "Restricted")},
                       text("Commit"),
                       static_cast<int64_t>(base::number(json, "RefreshedAt")),
                       static_cast<int64_t>(base::number(json, "AttemptedAt")),
                       text("Error")};
}

std::string encodeCatalog(const CatalogObject& object) {
  base::JsonWriter json;
  json.object().member("Name", object.name);
  writeGitRemote(json, object.remote);
  json.member("Commit", object.commit).member("Error", object.error);
  json.member("RefreshedAt", object.refreshedAt).member("AttemptedAt", object.attemptedAt);
  return json.endObject().text();
}

}  // namespace apps
