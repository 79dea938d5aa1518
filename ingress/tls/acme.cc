#include "ingress/tls/acme.h"

#include <openssl/bio.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/sha.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <vector>

#include "base/command.h"
#include "base/digest.h"
#include "base/private_file.h"
#include "base/response_text.h"
#include "ingress/tls/certificates.h"

namespace ingress {
namespace {

constexpr const char* orderWithin = "180";  // seconds
constexpr size_t maxWords = 500;            // bytes of what dehydrated says
constexpr int maxNonceRetries = 20;

// A hook of dehydrated's: hands the challenge over in a file, and waits until that is removed.
constexpr std::string_view handOver = R"(#!/bin/sh
[ "$1" = deploy_challenge ] || exit 0
cd "$BASEDIR" || exit 1
rm -f abandoned
if [ "$HANDS_OVER" = dns-01 ]; then
  printf %s "$4"
else
  cat "$ALPNCERTDIR/$2.crt.pem" "$ALPNCERTDIR/$2.key.pem"
fi >challenge.new && mv challenge.new challenge
while [ -e challenge ]; do sleep 0.1; done
[ ! -e abandoned ]
)";

std::string base64Url(const std::vector<unsigned char>& bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3) + 1, '\0');
  int length = ::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), bytes.data(),
                                 static_cast<int>(bytes.size()));
  text.resize(static_cast<size_t>(length));
  text.erase(std::find(text.begin(), text.end(), '='), text.end());
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text;
}

// The number as a part of a key in JSON; empty if there is none.
std::string partOf(const EVP_PKEY* key, const char* name) {
  BIGNUM* number = nullptr;
  if (::EVP_PKEY_get_bn_param(key, name, &number) != 1) return {};
  std::vector<unsigned char> bytes(static_cast<size_t>(BN_num_bytes(number)));
  ::BN_bn2bin(number, bytes.data());
  ::BN_free(number);
  return base64Url(bytes);
}

// A word of a file that bash reads.
std::string bashWord(const std::string& text) {
  std::string quoted = "'";
  for (char each : text) quoted += each == '\'' ? "'\\''" : std::string(1, each);
  return quoted + "'";
}

// The last of what it said is why it gave up.
std::string lastWords(const base::CommandResult& result) {
  std::string said = result.out + result.err;
  said.erase(said.find_last_not_of(" \n") + 1);
  std::replace(said.begin(), said.end(), '\n', ' ');
  return said.size() > maxWords ? said.substr(said.size() - maxWords) : said;
}

// A client must retry after badNonce (RFC 8555, section 6.5), but dehydrated gives up.
base::CommandResult runDehydrated(const std::vector<std::string>& words) {
  for (int retries = 0;; retries++) {
    base::CommandResult result = base::runCommand(words);
    bool isBadNonce = result.status != 0 && result.err.find("error:badNonce") != std::string::npos;
    if (!isBadNonce || retries == maxNonceRetries) return result;
  }
}

}  // namespace

std::string makeAccountKey() {
  base::CommandResult made = base::runCommand({"openssl", "genrsa", "2048"});
  if (made.status != 0) throw std::runtime_error("openssl cannot generate a key: " + made.err);
  return made.out;
}

std::string thumbprintOf(const std::string& pem) {
  std::unique_ptr<BIO, decltype(&::BIO_free)> text(
      ::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), ::BIO_free);
  std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)> key(
      ::PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr), ::EVP_PKEY_free);
  if (!key) return {};
  std::string exponent = partOf(key.get(), OSSL_PKEY_PARAM_RSA_E);
  std::string modulus = partOf(key.get(), OSSL_PKEY_PARAM_RSA_N);
  if (exponent.empty() || modulus.empty()) return {};
  std::string json = R"({"e":")" + exponent + R"(","kty":"RSA","n":")" + modulus + R"("})";
  std::vector<unsigned char> digest(SHA256_DIGEST_LENGTH);
  ::SHA256(reinterpret_cast<const unsigned char*>(json.data()), json.size(), digest.data());
  return base64Url(digest);
}

OrderOutcome orderCertificate(const AcmeServer& server, const std::string& accountKey,
                              const std::string& host, const std::string& directory) {
  // dehydrated stores the account's URL beside the key, and each server has its own account.
  const std::string account = directory + "/servers/" + base::sha256(server.url);
  const std::string key = account + "/account.pem", config = directory + "/config";
  const bool isWildcard = host.starts_with("*.");
  if (isWildcard && server.dnsHook.empty() && !server.usesZone)
    return {"",
            "a wildcard certificate requires the DNS-01 challenge; add its zone with \"docker "
            "drover zone add\", or set acme_dns_hook"};
  const std::string name = isWildcard ? "any" + host.substr(1) : host;  // of the files
  const std::string certificate = directory + "/certs/" + name;
  // What the server asks for is answered without the files that are written there.
  std::filesystem::create_directories(directory + "/asked");
  std::filesystem::create_directories(account);
  base::writePrivateFile(key, accountKey);
  base::writePrivateFile(
      config, "CA=" + bashWord(server.url) + "\nCONTACT_EMAIL=" + bashWord(server.email) +
                  "\nWELLKNOWN=" + bashWord(directory + "/asked") +
                  "\nKEY_ALGO=prime256v1\nexport HANDS_OVER=" + server.challenge() + "\n");
  std::vector<std::string> order{"--cron",  "--force", "--domain",    host,
                                 "--alias", name,      "--challenge", server.challenge()};
  std::string hook = server.dnsHook;
  if (server.usesZone || (hook.empty() && server.asksByTls)) {
    hook = directory + "/hand-over";
    base::writePrivateFile(hook, handOver);
    std::filesystem::permissions(hook, std::filesystem::perms::owner_all);
  }
  if (!hook.empty()) order.insert(order.end(), {"--hook", hook});
  const std::vector<std::string> begin = {"timeout",  orderWithin,      "dehydrated",
                                          "--config", config,           "--privkey",
                                          key,        "--accept-terms", "--no-lock"};
  for (const std::vector<std::string>& more : {std::vector<std::string>{"--register"}, order}) {
    std::vector<std::string> words = begin;
    words.insert(words.end(), more.begin(), more.end());
    base::CommandResult done = runDehydrated(words);
    // dehydrated prints the headers of the response that made it fail.
    if (done.status != 0)
      return {"", lastWords(done), base::retryAfter(done.err, std::time(nullptr))};
  }
  std::string pem =
      fileContent(certificate + "/fullchain.pem") + fileContent(certificate + "/privkey.pem");
  std::filesystem::remove_all(certificate);
  return {std::move(pem)};
}

std::string pendingChallenge(const std::string& directory) {
  return fileContent(directory + "/challenge");
}

void challengeIsShown(const std::string& directory) {
  std::error_code isGone;
  std::filesystem::remove(directory + "/challenge", isGone);
}

void abandonChallenge(const std::string& directory) {
  std::error_code isGone;
  std::filesystem::rename(directory + "/challenge", directory + "/abandoned", isGone);
}

}  // namespace ingress
