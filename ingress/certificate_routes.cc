#include "ingress/certificate_routes.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <stdexcept>

#include "base/json.h"

namespace ingress {
namespace {

constexpr size_t maxPem = 64 * 1024;  // bytes of a chain with its key
constexpr size_t maxShownName = 64;
constexpr int64_t maxClockSkew = 60;  // seconds

std::string listCertificates(const catalog::ObjectStore& store, const Balancer& balancer,
                             const CertificateOrders& orders) {
  const std::map<std::string, SharedCertificate> shared = store.list(certificateKind);
  base::JsonWriter json;
  json.object().list("Certificates");
  for (const Certificate& each : balancer.done().certificates.all) {
    bool isShared = shared.contains(std::filesystem::path(each.file).stem());
    json.object().member("Name", each.name);
    json.member("File", isShared ? "" : each.file).members("Hosts", each.hosts);
    json.member("NotAfter", each.until).member("Until", each.until).endObject();
  }
  json.endList().list("Orders");
  for (const auto& [host, order] : orders.orders()) {
    json.object()
        .member("Host", host)
        .member("State", order.state)
        .member("Challenge", order.challenge);
    json.member("Reason", order.reason).member("NotBefore", order.notBefore).endObject();
  }
  return json.endList().endObject().text();
}

base::Task<> createCertificate(catalog::ObjectStore& store, const std::string& body) {
  const rapidjson::Document json = base::parseJson(body);
  std::string name(base::text(json, "Name"));
  std::string pem =
      std::string(base::text(json, "Certificate")) + "\n" + std::string(base::text(json, "Key"));
  if (name.empty() || name.size() > maxShownName)
    throw base::ApiError(400, "Name must have 1 to 64 characters");
  Certificate parsed;
  try {
    parsed = parseCertificate(pem);
  } catch (const std::runtime_error& wrong) {
    throw base::ApiError(400, std::string("the certificate cannot be used: ") + wrong.what());
  }
  const int64_t now = std::time(nullptr);
  const auto isReplaced = [&name](const auto& each) { return each.second.name == name; };
  // It would be served at once, because it expires last.
  if (parsed.since > now + maxClockSkew)
    throw base::ApiError(400, "certificate " + name + " is not valid yet; add it when it is");
  if (parsed.until < now && std::ranges::any_of(store.list(certificateKind), isReplaced))
    throw base::ApiError(400, "cannot replace certificate " + name +
                                  ": the new one has expired; check that it is the right file");
  return putCertificate(store, {std::move(name), std::move(pem)});
}

base::Task<std::string> removeCertificate(catalog::ObjectStore& store, std::string name) {
  const bool existed = co_await removeCertificates(store, name, "");
  if (!existed) throw base::ApiError(404, "No such certificate: " + name);
  co_return "";
}

}  // namespace

void addCertificateRoutes(catalog::Context& c, const Balancer& balancer,
                          const CertificateOrders& orders) {
  c.routes.add({"GET", "/drover/certificates", "certificate.read",
                "Lists HTTPS certificates and pending ACME orders."},
               [&](const auto&) { return listCertificates(c.store, balancer, orders); });
  c.routes.add(
      {"POST", "/drover/certificates", "certificate.create",
       "Stores a certificate for all nodes. Body: `Name`, and `Certificate` and `Key` in PEM.",
       maxPem, 201},
      [&](const auto& request) { return createCertificate(c.store, request.body); });
  c.routes.declareMembers("Name Certificate Key");
  c.routes.add({"DELETE", "/drover/certificates/{name}", "certificate.remove",
                "Removes a stored certificate."},
               [&](const auto& request) { return removeCertificate(c.store, request.object); });
}

}  // namespace ingress
