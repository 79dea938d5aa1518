#include "ingress/certificate_routes.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <stdexcept>

#include "base/text.h"

namespace ingress {
namespace {

constexpr size_t maxPem = 64 * 1024;  // bytes of a chain with its key
constexpr size_t maxShownName = 64;
constexpr int64_t maxClockSkew = 60;  // seconds

api::Certificates listCertificates(const catalog::ObjectStore& store, const Balancer& balancer,
                                   const CertificateOrders& orders) {
  const std::map<std::string, SharedCertificate> shared = store.list(certificateKind);
  api::Certificates all;
  for (const Certificate& each : balancer.done().certificates.all) {
    const bool isShared = shared.contains(std::filesystem::path(each.file).stem());
    all.certificates.push_back({each.name, isShared ? "" : each.file, each.hosts, each.until});
  }
  const std::set<std::string> needed = orders.neededHosts();
  for (const auto& [host, order] : orders.orders()) {
    all.orders.push_back({host, std::string(order.state), std::string(order.challenge),
                          order.reason, order.notBefore,
                          order.state == "invalid" && !needed.contains(host)});
  }
  return all;
}

base::Task<api::Empty> createCertificate(catalog::ObjectStore& store,
                                         const api::NewCertificate& body) {
  const std::string &name = body.name, pem = body.certificate + "\n" + body.key;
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
  SharedCertificate certificate{name, pem};
  co_await putCertificate(store, std::move(certificate));
  co_return api::Empty();
}

base::Task<> removeCertificate(catalog::ObjectStore& store, std::string name) {
  const bool existed = co_await removeCertificates(store, name, "");
  if (!existed) throw base::ApiError(404, "No such certificate: " + name);
}

}  // namespace

void addCertificateRoutes(catalog::Context& c, const Balancer& balancer,
                          CertificateOrders& orders) {
  c.routes.add({"GET", "/drover/certificates", "certificate.read", catalog::Target::none,
                "Lists HTTPS certificates and pending ACME orders."},
               [&](const auto&) { return listCertificates(c.store, balancer, orders); });
  c.routes.add<api::NewCertificate>(
      {"POST", "/drover/certificates", "certificate.create", catalog::Target::none,
       "Stores a certificate for all nodes.", maxPem, 201},
      [&](const auto&, const auto& body) { return createCertificate(c.store, body); });
  c.routes.add({"POST", "/drover/certificates/{host}/retry", "certificate.create",
                catalog::Target::none, "Repeats a failed ACME order now."},
               [&](const auto& request) { return orders.retry(base::lowered(request.object)); });
  c.routes.add({"DELETE", "/drover/certificates/{name}", "certificate.remove",
                catalog::Target::none, "Removes a stored certificate."},
               [&](const auto& request) { return removeCertificate(c.store, request.object); });
}

}  // namespace ingress
