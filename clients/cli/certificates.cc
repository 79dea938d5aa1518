#include "clients/cli/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <memory>
#include <stdexcept>

#include "base/digest.h"
#include "base/system_ca.h"
#include "base/tls.h"
#include "clients/cli/owned.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

constexpr std::string_view nodeUnit = "drover-node", userUnit = "drover-user";

void requireOpenSsl(bool isDone, const char* action) {
  if (!isDone) throw std::runtime_error(std::string("cannot ") + action);
}

std::string textOfBio(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return {data, static_cast<size_t>(size)};
}

void freeCertificates(STACK_OF(X509) * all) {
  sk_X509_pop_free(all, X509_free);
}

// At least one certificate.
int addSystemAuthorities(X509_STORE* store) {
  if (!std::getenv("SSL_CERT_FILE")) X509_STORE_load_file(store, base::systemCaFile());
  return X509_STORE_set_default_paths(store);
}

class Certificates {
 public:
  explicit Certificates(const std::string& text) : all_(sk_X509_new_null()) {
    const Owned<BIO, BIO_free> bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
    requireOpenSsl(all_ && bio, "read a certificate");
    auto noPassword = [](char*, int, int, void*) { return -1; };
    while (X509* each = PEM_read_bio_X509(bio.get(), nullptr, noPassword, nullptr))
      sk_X509_push(all_.get(), each);
    ERR_clear_error();
    if (size() == 0) throw std::runtime_error("there is no certificate in PEM format");
  }

  int size() const { return sk_X509_num(all_.get()); }
  X509* operator[](int index) const { return sk_X509_value(all_.get(), index); }
  std::string unit() const { return base::tlsPeerOf((*this)[0]).organizationalUnit; }
  bool isForeignToNodes() const { return unit().starts_with("drover-") && unit() != nodeUnit; }

  std::string fingerprint(int index) const {
    unsigned char* der = nullptr;
    const int length = i2d_X509((*this)[index], &der);
    requireOpenSsl(length > 0, "encode a certificate");
    const std::string bytes(reinterpret_cast<const char*>(der), static_cast<size_t>(length));
    OPENSSL_free(der);
    return base::sha256(bytes);
  }

  // Verifies the first as a server's, against `authority` or else the system's CAs. An empty
  // `host` is not checked.
  std::string whyInvalid(X509* authority, const std::string& host) const {
    const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
    requireOpenSsl(store && check &&
                       (authority ? X509_STORE_add_cert(store.get(), authority)
                                  : addSystemAuthorities(store.get())) == 1 &&
                       X509_STORE_CTX_init(check.get(), store.get(), (*this)[0], all_.get()) == 1 &&
                       X509_STORE_CTX_set_default(check.get(), "ssl_server") == 1,
                   "verify a certificate");
    X509_VERIFY_PARAM* terms = X509_STORE_CTX_get0_param(check.get());
    if (!host.empty() && X509_VERIFY_PARAM_set1_ip_asc(terms, host.c_str()) != 1)
      requireOpenSsl(X509_VERIFY_PARAM_set1_host(terms, host.data(), host.size()) == 1,
                     "verify a host name");
    const bool isValid = X509_verify_cert(check.get()) == 1;
    ERR_clear_error();
    return isValid ? "" : base::whyNotVerified(check.get());
  }

  bool isNodeOf(int authority) const {
    return unit() == nodeUnit && whyInvalid((*this)[authority], "").empty();
  }

 private:
  Owned<STACK_OF(X509), freeCertificates> all_;
};

}  // namespace

KeyRequest makeKeyRequest() {
  const Owned<EVP_PKEY, EVP_PKEY_free> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Owned<X509_REQ, X509_REQ_free> request(X509_REQ_new());
  const Owned<BIO, BIO_free> keyText(BIO_new(BIO_s_mem())), requestText(BIO_new(BIO_s_mem()));
  // The server chooses the subject.
  requireOpenSsl(key && request && keyText && requestText &&
                     X509_REQ_set_pubkey(request.get(), key.get()) == 1 &&
                     X509_REQ_sign(request.get(), key.get(), EVP_sha256()) > 0 &&
                     PEM_write_bio_X509_REQ(requestText.get(), request.get()) == 1 &&
                     PEM_write_bio_PrivateKey(keyText.get(), key.get(), nullptr, nullptr, 0,
                                              nullptr, nullptr) == 1,
                 "generate a key");
  return {textOfBio(keyText.get()), textOfBio(requestText.get())};
}

std::string randomSecret() {
  unsigned char random[32];
  requireOpenSsl(RAND_bytes(random, sizeof random) == 1, "generate a random secret");
  return base::sha256({reinterpret_cast<const char*>(random), sizeof random});
}

Words fingerprintsOf(const std::string& certificates) {
  const Certificates all(certificates);
  Words fingerprints;
  fingerprints.reserve(static_cast<size_t>(all.size()));
  for (int i = 0; i < all.size(); i++) fingerprints.push_back(all.fingerprint(i));
  return fingerprints;
}

bool isUserCertificate(const std::string& text) {
  try {
    return Certificates(text).unit() == userUnit;
  } catch (const std::runtime_error&) {
    return false;
  }
}

std::string credentialIdOf(const std::string& certificate) {
  const Certificates all(certificate);
  if (all.unit() == userUnit) return base::tlsPeerOf(all[0]).serial;
  if (all.unit() == nodeUnit)
    throw std::runtime_error("this is a node's certificate; use \"docker node rm\"");
  if (X509_check_ca(all[0]) == 1)
    throw std::runtime_error("this is a CA's certificate; give the client's, such as cert.pem");
  return all.fingerprint(0);
}

bool matchesFingerprint(const std::string& chain, const std::string& fingerprint) {
  const Certificates all(chain);
  for (int i = 0; i < all.size(); i++) {
    if (all.fingerprint(i) == fingerprint) return i == 0 || all.isNodeOf(i);
  }
  return false;
}

std::string whyUnknownToSystem(const std::string& chain, const std::string& host) {
  const Certificates all(chain);
  // A user may have added the cluster's CA to the system's, for a browser.
  if (all.isForeignToNodes()) return "its certificate is not a node's";
  return all.whyInvalid(nullptr, host);
}

std::string fingerprintToConfirm(const std::string& chain) {
  const Certificates all(chain);
  if (all.isForeignToNodes())
    throw std::runtime_error("the server's certificate is not a node's (OU=" +
                             printable(all.unit()) + "); use the address of web_listen");
  for (int i = 1; i < all.size(); i++) {
    if (all.isNodeOf(i)) return all.fingerprint(i);
  }
  return all.fingerprint(0);
}

}  // namespace cli
