#include "ingress/tls/cluster_certificates.h"

#include "base/json.h"

namespace ingress {

std::string encode(const SharedCertificate& certificate) {
  base::JsonWriter json;
  json.object().member("Name", certificate.name).member("Pem", certificate.pem);
  return json.endObject().text();
}

std::optional<SharedCertificate> decodeSharedCertificate(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  if (base::text(json, "Pem").empty()) return std::nullopt;
  return SharedCertificate{std::string(base::text(json, "Name")),
                           std::string(base::text(json, "Pem"))};
}

base::Task<> putCertificate(catalog::ObjectStore& store, SharedCertificate certificate) {
  const std::string id = catalog::randomId();
  co_await store.create(certificateKind, id, certificate, catalog::Wait::allNodes,
                        certificate.name);
  co_await removeCertificates(store, certificate.name, id);
}

base::Task<bool> removeCertificates(catalog::ObjectStore& store, std::string name,
                                    std::string keep) {
  auto all = store.list(certificateKind);
  std::erase_if(all,
                [&](const auto& each) { return each.second.name != name || each.first == keep; });
  for (const auto& each : all)
    co_await store.erase(certificateKind, each.first, catalog::Wait::allNodes, name);
  co_return !all.empty();
}

}  // namespace ingress
