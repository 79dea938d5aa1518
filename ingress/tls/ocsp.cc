#include "ingress/tls/ocsp.h"

#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/ocsp.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <memory>
#include <set>

#include "base/private_file.h"

namespace ingress {
namespace {

constexpr int fetchWithin = 5, clockSkew = 300;  // seconds
constexpr size_t maxResponse = 64 * 1024;

template <class T, class Result>
auto owned(T* object, Result (*release)(T*)) {
  return std::unique_ptr<T, Result (*)(T*)>(object, release);
}

auto idOf(const Certificate& certificate) {
  return owned(::OCSP_cert_to_id(nullptr, certificate.what.get(), certificate.issuer.get()),
               ::OCSP_CERTID_free);
}

// Empty if it names none.
std::string responderOf(const Certificate& certificate) {
  auto urls = owned(::X509_get1_ocsp(certificate.what.get()), ::X509_email_free);
  return sk_OPENSSL_STRING_num(urls.get()) > 0 ? sk_OPENSSL_STRING_value(urls.get(), 0) : "";
}

// DER; empty if none came.
std::string fetchResponse(const Certificate& certificate, const std::string& url) {
  char *host = nullptr, *port = nullptr, *path = nullptr;
  if (!::OSSL_HTTP_parse_url(url.c_str(), nullptr, nullptr, &host, &port, nullptr, &path, nullptr,
                             nullptr))
    return {};
  auto release = +[](char* text) { OPENSSL_free(text); };
  const auto ownHost = owned(host, release), ownPort = owned(port, release),
             ownPath = owned(path, release);
  auto request = owned(::OCSP_REQUEST_new(), ::OCSP_REQUEST_free);
  if (!request || !::OCSP_request_add0_id(request.get(), idOf(certificate).release())) return {};
  auto body = owned(::ASN1_item_i2d_mem_bio(ASN1_ITEM_rptr(OCSP_REQUEST),
                                            reinterpret_cast<const ASN1_VALUE*>(request.get())),
                    ::BIO_free);
  auto answer =
      owned(::OSSL_HTTP_transfer(nullptr, host, port, path, 0, nullptr, nullptr, nullptr, nullptr,
                                 nullptr, nullptr, 0, nullptr, "application/ocsp-request",
                                 body.get(), nullptr, 1, maxResponse, fetchWithin, 0),
            ::BIO_free);
  char* bytes = nullptr;
  long size = answer ? BIO_get_mem_data(answer.get(), &bytes) : 0;
  return size > 0 ? std::string(bytes, static_cast<size_t>(size)) : std::string();
}

bool isSignedFor(OCSP_BASICRESP* response, const Certificate& certificate) {
  auto trusted = owned(::X509_STORE_new(), ::X509_STORE_free);
  auto signers = owned(
      sk_X509_new_null(), +[](STACK_OF(X509) * all) { sk_X509_free(all); });
  return trusted && signers && sk_X509_push(signers.get(), certificate.issuer.get()) &&
         ::X509_STORE_add_cert(trusted.get(), certificate.issuer.get()) &&
         ::X509_STORE_set_flags(trusted.get(), X509_V_FLAG_PARTIAL_CHAIN) &&
         ::OCSP_basic_verify(response, signers.get(), trusted.get(), 0) == 1;
}

// nullptr: from now.
double secondsBetween(const ASN1_TIME* from, const ASN1_TIME* to) {
  int days = 0, seconds = 0;
  ::ASN1_TIME_diff(&days, &seconds, from, to);
  return days * 86'400.0 + seconds;
}

// The share of its life that it has left; 0 for what is no valid response for this certificate.
double lifeLeft(const std::string& der, const Certificate& certificate) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  auto whole = owned(::d2i_OCSP_RESPONSE(nullptr, &bytes, static_cast<long>(der.size())),
                     ::OCSP_RESPONSE_free);
  auto response =
      owned(whole ? ::OCSP_response_get1_basic(whole.get()) : nullptr, ::OCSP_BASICRESP_free);
  int status = V_OCSP_CERTSTATUS_UNKNOWN;
  ASN1_GENERALIZEDTIME *since = nullptr, *until = nullptr;
  bool isValid = response && isSignedFor(response.get(), certificate) &&
                 ::OCSP_resp_find_status(response.get(), idOf(certificate).get(), &status, nullptr,
                                         nullptr, &since, &until) &&
                 status != V_OCSP_CERTSTATUS_UNKNOWN && until &&
                 ::OCSP_check_validity(since, until, clockSkew, -1);
  ::ERR_clear_error();
  return isValid ? secondsBetween(nullptr, until) / (secondsBetween(since, until) + 1) : 0;
}

}  // namespace

std::string stapledPath(const Certificate& certificate, const std::string& directory) {
  return directory + "/stapled/" + certificate.digest;
}

std::vector<std::string> refreshStaples(const std::vector<Certificate>& certificates,
                                        const std::string& directory) {
  namespace fs = std::filesystem;
  std::vector<std::string> problems;
  std::set<fs::path> kept;
  fs::create_directories(directory + "/stapled");
  for (const Certificate& each : certificates) {
    const std::string url = responderOf(each), link = stapledPath(each, directory),
                      file = link + ".ocsp";
    if (url.empty() || !each.issuer) continue;
    double left = lifeLeft(fileContent(file), each);
    if (left < 0.5) {
      const std::string response = fetchResponse(each, url);
      if (double newer = lifeLeft(response, each); newer > 0) {
        base::writePrivateFile(file, response);
        left = newer;
      } else {
        problems.push_back(each.name + ": no valid OCSP response from " + url);
      }
    }
    if (left <= 0) continue;
    if (!fs::exists(link)) {
      fs::remove(link);  // to where its file was before
      fs::create_symlink(fs::absolute(each.file), link);
    }
    kept.insert({link, file});
  }
  for (const auto& each : fs::directory_iterator(directory + "/stapled")) {
    if (!kept.contains(each.path())) fs::remove(each.path());
  }
  return problems;
}

}  // namespace ingress
