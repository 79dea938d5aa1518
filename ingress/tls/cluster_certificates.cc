#include "ingress/tls/cluster_certificates.h"

#include <utility>

#include "base/json.h"
#include "cluster/ca/draw.h"

namespace ingress {
namespace {

using Verdict = cluster::EditResult::Verdict;

std::string valueOf(const ClusterCertificates::Shared& shared) {
  base::JsonWriter json;
  return json.object().member("Name", shared.name).member("Pem", shared.pem).endObject().text();
}

}  // namespace

base::Task<base::Status> ClusterCertificates::put(std::string name, std::string pem) {
  std::string id(cluster::drawNodeId().text());
  Shared shared{name, std::move(pem)};
  std::string value = valueOf(shared);
  cluster::EditResult made =
      co_await objects_.createObject(std::string(certificateObjects) + id, std::move(value), true);
  if (made.verdict != Verdict::done)
    co_return base::Status::failed(
        "cannot store the certificate: no quorum; see \"docker node ls\"");
  base::Status erased = co_await erase(std::move(name), std::move(id));
  co_return erased;
}

base::Task<base::Result<bool>> ClusterCertificates::remove(std::string name) {
  bool isThere = false;
  for (const auto& [id, shared] : all()) isThere = isThere || shared.name == name;
  if (!isThere) co_return false;
  base::Status erased = co_await erase(std::move(name), std::string());
  if (!erased.ok()) co_return erased;
  co_return true;
}

base::Task<base::Status> ClusterCertificates::erase(std::string name, std::string but) {
  for (const auto& [id, shared] : all()) {
    if (shared.name != name || id == but) continue;
    std::string key = std::string(certificateObjects) + id;
    const cluster::ObjectVersion* version = objects_.findObject(key);
    if (!version) continue;
    cluster::EditResult erased = co_await objects_.eraseObject(std::move(key), version->index);
    if (erased.verdict != Verdict::done && erased.verdict != Verdict::conflict)
      co_return base::Status::failed(
          "cannot remove the certificate: no quorum; see \"docker node ls\"");
  }
  co_return base::Status();
}

std::map<std::string, ClusterCertificates::Shared> ClusterCertificates::all() const {
  std::map<std::string, Shared> found;
  objects_.eachObject(
      certificateObjects, [&](const std::string& key, const cluster::ObjectVersion& version) {
        const rapidjson::Document json = base::parseJson(version.value);
        Shared shared{std::string(base::text(json, "Name")), std::string(base::text(json, "Pem"))};
        if (!shared.pem.empty()) found[key.substr(certificateObjects.size())] = std::move(shared);
      });
  return found;
}

}  // namespace ingress
