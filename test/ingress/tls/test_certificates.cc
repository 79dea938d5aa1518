// Certificates for https, and the account by which they are ordered.

#include "ingress/tls/certificates.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <stdexcept>

#include "base/command.h"
#include "base/private_file.h"
#include "cluster/ca/certificates.h"
#include "ingress/haproxy/certificate_list.h"
#include "ingress/tls/acme.h"

using namespace ingress;

namespace {

std::string made(const std::string& names) {
  base::CommandResult done =
      base::runCommand({"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:prime256v1", "-nodes", "-days", "9", "-subj", "/CN=x",
                        "-addext", "subjectAltName=" + names, "-keyout", "-", "-out", "-"});
  return done.out;
}

std::string faultOf(const std::string& pem) {
  try {
    parseCertificate(pem);
  } catch (const std::runtime_error& wrong) {
    return wrong.what();
  }
  return "";
}

}  // namespace

Test(certificates, are_found_by_host) {
  char directory[] = "/tmp/drover-certificates-XXXXXX";
  cr_assert(::mkdtemp(directory));
  std::string folder = directory;
  base::writePrivateFile(folder + "/a.pem", made("DNS:a.example,DNS:*.b.example"));
  base::writePrivateFile(folder + "/bad.pem", "x");
  base::writePrivateFile(folder + "/other", "x");
  Certificates found = readCertificates({folder, "/nowhere"}, {});
  cr_assert_eq(found.all.size(), 1);
  cr_expect(found.all[0].hosts == (std::vector<std::string>{"a.example", "*.b.example"}));
  cr_expect_eq(found.problems.size(), 1);
  cr_expect(found.has("a.example") && found.has("x.b.example", true) && !found.has("b.example"));
  cr_expect_eq(readCertificates({folder}, found).state, found.state);
  // Two of its nine days are left.
  found.all[0].since -= 7 * 24 * 3'600;
  found.all[0].until = std::time(nullptr) + 2 * 24 * 3'600;
  cr_expect(found.has("a.example") && !found.has("a.example", true));
  std::filesystem::remove_all(folder);
}

Test(certificates, an_expired_one_does_not_hide_its_successor) {
  char directory[] = "/tmp/drover-certificates-XXXXXX";
  cr_assert(::mkdtemp(directory));
  const std::string folder = directory, successor = made("DNS:*.example.com");
  base::writePrivateFile(folder + "/a.pem", made("DNS:shop.example.com"));
  base::writePrivateFile(folder + "/b.pem", successor);
  Certificates found = readCertificates({folder}, {});
  found.all[0].until = std::time(nullptr) - 1;
  const cluster::Credentials own = cluster::makeAuthority(cluster::wallNow());
  std::vector<std::string> problems;
  const CertificateList list = certificateList(
      {}, found, {"test", own.certificate, std::string(own.key.reveal())}, folder, problems);
  cr_assert_eq(list.size(), 2);  // after the default certificate
  cr_expect(fileContent(list[1].file) == successor);
  std::filesystem::remove_all(folder);
}

Test(certificates, a_weak_key_is_refused_anywhere_in_the_chain) {
  const std::string weak =
      base::runCommand({"openssl", "req", "-x509", "-newkey", "rsa:1024", "-nodes", "-subj",
                        "/CN=x", "-keyout", "/dev/null", "-out", "-"})
          .out;
  const std::string chain = made("DNS:a") + made("DNS:b");
  cr_expect(faultOf(chain).empty());
  cr_expect(faultOf(chain + weak).find("too weak") != std::string::npos);
}

Test(certificates, what_cannot_be_used_is_refused) {
  std::string one = made("DNS:a"), other = made("DNS:b");
  auto part = [](const std::string& pem, const char* begin) {
    size_t from = pem.find(begin);
    return pem.substr(from, pem.find("-----END", from) - from + 40);
  };
  cr_expect_eq(faultOf(one), "");
  cr_expect_eq(faultOf(""), "it contains no certificate");
  cr_expect_eq(faultOf(part(one, "-----BEGIN CERTIFICATE")),
               "it contains no private key, or the key is password-protected");
  cr_expect_eq(
      faultOf(part(one, "-----BEGIN CERTIFICATE") + "\n" + part(other, "-----BEGIN PRIVATE")),
      "the private key does not match the first certificate");
}

// HAProxy would reject its whole configuration for such a certificate.
Test(certificates, a_weak_key_is_refused) {
  const base::CommandResult weak =
      base::runCommand({"openssl", "req", "-x509", "-newkey", "rsa:512", "-nodes", "-subj", "/CN=x",
                        "-addext", "subjectAltName=DNS:a", "-keyout", "-", "-out", "-"});
  cr_expect(faultOf(weak.out).find("too weak") != std::string::npos, "%s",
            faultOf(weak.out).c_str());
}

Test(acme, an_account_has_a_thumbprint) {
  std::string key = makeAccountKey(), thumbprint = thumbprintOf(key);
  cr_expect_eq(thumbprint.size(), 43, "%s", thumbprint.c_str());
  cr_expect_eq(thumbprint.find_first_of("+/="), thumbprint.npos);
  cr_expect_eq(thumbprintOf(key), thumbprint);
  cr_expect_neq(thumbprintOf(makeAccountKey()), thumbprint);
  cr_expect(thumbprintOf("").empty() && thumbprintOf(made("DNS:a")).empty());
}
