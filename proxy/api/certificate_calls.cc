#include "proxy/api/certificate_calls.h"

#include <filesystem>
#include <stdexcept>
#include <utility>

#include "base/json.h"
#include "base/url.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

constexpr size_t maxPem = 64 * 1024;  // bytes of a chain with its key
constexpr size_t maxShownName = 64;

// Why this cannot be taken; empty if it can.
std::string faultOf(std::string_view name, const std::string& pem) {
  if (name.empty() || name.size() > maxShownName) return "Name must have 1 to 64 characters";
  try {
    ingress::parseCertificate(pem);
  } catch (const std::runtime_error& wrong) {
    return std::string("the certificate cannot be used: ") + wrong.what();
  }
  return {};
}

}  // namespace

base::Task<> CertificateCalls::list(Exchange& exchange, RouteMatch) {
  const std::map<std::string, ingress::SharedCertificate> shared =
      store_.list(ingress::certificateKind);
  base::JsonWriter json;
  json.object().list("Certificates");
  for (const ingress::Certificate& each : balancer_.done().certificates.all) {
    bool isShared = shared.contains(std::filesystem::path(each.file).stem());
    json.object().member("Name", each.name);
    json.member("File", isShared ? "" : each.file).members("Hosts", each.hosts);
    json.member("NotAfter", each.until).member("Until", each.until).endObject();
  }
  json.endList().list("Orders");
  for (const auto& [host, order] : orders_.orders()) {
    json.object()
        .member("Host", host)
        .member("State", order.state)
        .member("Challenge", order.challenge);
    json.member("Reason", order.reason).member("NotBefore", order.notBefore).endObject();
  }
  std::string body = json.endList().endObject().text();
  co_await sendJson(exchange, 200, local_.commonHeaders(), body);
}

base::Task<> CertificateCalls::put(Exchange& exchange, RouteMatch) {
  std::string body = co_await readBody(exchange, maxPem);
  const rapidjson::Document json = base::parseJson(body);
  std::string name(base::text(json, "Name"));
  std::string pem =
      std::string(base::text(json, "Certificate")) + "\n" + std::string(base::text(json, "Key"));
  if (std::string fault = faultOf(name, pem); !fault.empty()) throw base::ApiError(400, fault);
  ingress::SharedCertificate certificate{std::move(name), std::move(pem)};
  co_await ingress::putCertificate(store_, std::move(certificate));
  co_await sendJson(exchange, 201, local_.commonHeaders(), "{}");
}

base::Task<> CertificateCalls::remove(Exchange& exchange, RouteMatch match) {
  std::string name = base::decodePath(match.object).value_or(std::string(match.object));
  const bool existed = co_await ingress::removeCertificates(store_, name, "");
  if (!existed) throw base::ApiError(404, "No such certificate: " + name);
  co_await sendBare(exchange, 204);
}

}  // namespace proxy
