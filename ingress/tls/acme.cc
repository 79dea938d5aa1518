#include "ingress/tls/acme.h"

#include <openssl/bio.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/sha.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <vector>

#include "base/base64.h"
#include "base/command.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/private_file.h"
#include "base/response_text.h"
#include "base/status.h"
#include "ingress/tls/certificates.h"

namespace ingress {
namespace {

constexpr const char* orderWithin = "180";  // seconds
constexpr size_t maxWords = 500;            // bytes of what dehydrated says
constexpr int maxNonceRetries = 20;
constexpr int timedOutStatus = 124;  // of timeout(1)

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

// Runs openssl for dehydrated, which makes the host name the common name of its signing request and
// of its TLS-ALPN certificate. A common name has at most 64 characters, and ACME needs none.
constexpr std::string_view withoutCommonName = R"(#!/bin/sh
previous=
for word; do
  shift
  [ "$previous" = -subj ] && word=/O=drover/
  previous=$word
  set -- "$@" "$word"
done
exec openssl "$@"
)";
constexpr size_t maxCommonName = 64;

// The number as a part of a key in JSON; empty if there is none.
std::string partOf(const EVP_PKEY* key, const char* name) {
  BIGNUM* number = nullptr;
  if (::EVP_PKEY_get_bn_param(key, name, &number) != 1) return {};
  std::string bytes(static_cast<size_t>(BN_num_bytes(number)), '\0');
  ::BN_bn2bin(number, reinterpret_cast<unsigned char*>(bytes.data()));
  ::BN_free(number);
  return base64Url(bytes);
}

// A word of a file that bash reads.
std::string bashWord(const std::string& text) {
  std::string quoted = "'";
  for (char each : text) quoted += each == '\'' ? "'\\''" : std::string(1, each);
  return quoted + "'";
}

// For a refused request, dehydrated prints the response. Its body is a problem document (RFC 7807).
std::string refusalOf(std::string_view errors) {
  const size_t start = errors.find('{', errors.rfind("\nDetails:\n")), end = errors.rfind('}');
  if (start == std::string_view::npos || end == std::string_view::npos || end < start) return {};
  const rapidjson::Document problem = base::parseJson(errors.substr(start, end + 1 - start));
  const std::string detail(base::text(problem, "detail"));
  return detail.empty() ? "" : ("the server refused the order: " + detail).substr(0, maxWords);
}

// The last of what it said is why it gave up.
std::string lastWords(const base::CommandResult& result) {
  std::string said = refusalOf(result.err);
  if (said.empty()) said = result.out + result.err;
  // For a failed challenge, dehydrated prints each member of the response on a line.
  constexpr std::string_view detailKey = R"(["error","detail"])";
  if (const size_t key = said.find(detailKey); key != std::string::npos) {
    const size_t start = key + detailKey.size();
    const rapidjson::Document detail =
        base::parseJson(said.substr(start, said.find('\n', start) - start));
    if (detail.IsString())
      said = ("the challenge failed: " + std::string(base::asText(detail))).substr(0, maxWords);
  }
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

// Returns the lines of dehydrated's configuration for external account binding.
base::Result<std::string> bindingSettings(const AcmeServer& server) {
  if (server.bindingId.empty() && server.bindingKeyFile.empty()) return std::string();
  if (server.bindingId.empty() || server.bindingKeyFile.empty())
    return base::Status(400, "set both acme_eab_kid and acme_eab_key_file, or neither");
  // dehydrated puts the ID into JSON without escaping it.
  if (server.bindingId.find_first_of("\"\\") != std::string::npos)
    return base::Status(400, "acme_eab_kid contains a quote or a backslash; copy it from the CA");
  std::string key = fileContent(server.bindingKeyFile);
  key.erase(key.find_last_not_of("= \r\n") + 1);
  auto isBase64Url = [](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || each == '-' || each == '_';
  };
  if (key.empty() || !std::ranges::all_of(key, isBase64Url))
    return base::Status(400, "acme_eab_key_file " + server.bindingKeyFile +
                                 " cannot be read, or holds no key in base64url");
  return "EAB_KID=" + bashWord(server.bindingId) + "\nEAB_HMAC_KEY=" + bashWord(key) + "\n";
}

// Returns the path of the script.
std::string writeScript(const std::string& path, std::string_view text) {
  base::writePrivateFile(path, text);
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  return path;
}

// Explains the exit status of curl.
std::string connectionErrorOf(int status) {
  switch (status) {
    case 3:
      return "its URL is invalid";
    case 6:
      return "its name does not resolve";
    case 7:
      return "the connection failed";
    case 28:
      return "the connection timed out";
    case 35:
      return "the TLS handshake failed";
    case 60:
      return "its certificate is not trusted";
    default:
      return "curl exited with status " + std::to_string(status);
  }
}

// Returns the number after the first `key` that follows `context`.
std::optional<int> numberAfter(std::string_view text, std::string_view context,
                               std::string_view key) {
  const size_t found = text.find(key, text.find(context));
  if (found == std::string_view::npos) return std::nullopt;
  text.remove_prefix(found + key.size());
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// Returns why dehydrated could not read the directory, or an empty string. That is its first
// request, and with ACME version 2 its only GET.
std::string directoryErrorOf(const base::CommandResult& result) {
  if (result.out.contains("Processing ")) return {};
  if (result.status == timedOutStatus) return "it did not respond";
  if (const auto status =
          numberAfter(result.err, "connecting to server (get for ", "curl returned with "))
    return connectionErrorOf(*status);
  if (const auto status = numberAfter(result.err, "while sending get-request to ", "(Status "))
    return "it responded with status " + std::to_string(*status);
  const bool isNotJson = result.err.contains("EXPECTED ") && !result.err.contains("ERROR");
  const bool lacksUrls = result.err.contains("Problem retrieving ACME/CA-URLs") ||
                         (result.out + result.err).contains("doesn't allow registrations");
  if (isNotJson || lacksUrls) return "acme_server is not the URL of an ACME directory";
  return {};
}

OrderOutcome failureOf(const base::CommandResult& result) {
  // dehydrated prints the headers of the response that made it fail.
  const auto retryAfter = base::retryAfter(result.err, std::time(nullptr));
  if (const std::string why = directoryErrorOf(result); !why.empty())
    return {.pem = "",
            .fault = "cannot reach the ACME server: " + why,
            .retryAfter = retryAfter,
            .isUnreachable = true};
  if (result.status == timedOutStatus)
    return {"", std::string("the order did not finish within ") + orderWithin +
                    " seconds: " + lastWords(result)};
  if ((result.out + result.err).find("requires an external account") != std::string::npos)
    return {"",
            "the ACME server requires external account binding; set acme_eab_kid and "
            "acme_eab_key_file"};
  return {"", lastWords(result), retryAfter};
}

}  // namespace

std::string directoryUrl(const AcmeServer& server) {
  if (server.url == "letsencrypt") return "https://acme-v02.api.letsencrypt.org/directory";
  if (server.url == "letsencrypt-test")
    return "https://acme-staging-v02.api.letsencrypt.org/directory";
  if (server.url == "zerossl") return "https://acme.zerossl.com/v2/DV90";
  return server.url;
}

std::string base64Url(std::string_view bytes) {
  std::string text = base::toBase64(bytes);
  text.erase(std::find(text.begin(), text.end(), '='), text.end());
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text;
}

std::string makeAccountKey() {
  constexpr size_t bits = 2048;
  const std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)> key(
      ::EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", bits), ::EVP_PKEY_free);
  const std::unique_ptr<BIO, decltype(&::BIO_free)> text(::BIO_new(::BIO_s_mem()), ::BIO_free);
  if (!key || !text ||
      !::PEM_write_bio_PrivateKey(text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr))
    throw std::runtime_error("OpenSSL cannot generate a key");
  char* pem = nullptr;
  const long size = BIO_get_mem_data(text.get(), &pem);
  return {pem, static_cast<size_t>(size)};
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
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  ::SHA256(reinterpret_cast<const unsigned char*>(json.data()), json.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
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
  base::Result<std::string> binding = bindingSettings(server);
  if (!binding.ok()) return {"", binding.why()};
  const std::string name = isWildcard ? "any" + host.substr(1) : host;  // of the files
  const std::string certificate = directory + "/certs/" + name;
  // What the server asks for is answered without the files that are written there.
  std::filesystem::create_directories(directory + "/asked");
  std::filesystem::create_directories(account);
  base::writePrivateFile(key, accountKey);
  const std::string openssl = host.size() > maxCommonName
                                  ? writeScript(directory + "/openssl", withoutCommonName)
                                  : "openssl";
  base::writePrivateFile(
      config, "CA=" + bashWord(server.url) + "\nCONTACT_EMAIL=" + bashWord(server.email) +
                  "\nWELLKNOWN=" + bashWord(directory + "/asked") +
                  "\nCURL_OPTS='--connect-timeout 30'\nKEY_ALGO=prime256v1\nexport HANDS_OVER=" +
                  server.challenge() + "\nOPENSSL=" + bashWord(openssl) + "\n" + binding.value());
  std::vector<std::string> order{"--cron",  "--force", "--domain",    host,
                                 "--alias", name,      "--challenge", server.challenge()};
  std::string hook = server.dnsHook;
  if (server.usesZone || (hook.empty() && server.asksByTls))
    hook = writeScript(directory + "/hand-over", handOver);
  if (!hook.empty()) order.insert(order.end(), {"--hook", hook});
  const std::vector<std::string> begin = {"timeout",  orderWithin,      "dehydrated",
                                          "--config", config,           "--privkey",
                                          key,        "--accept-terms", "--no-lock"};
  for (const std::vector<std::string>& more : {std::vector<std::string>{"--register"}, order}) {
    std::vector<std::string> words = begin;
    words.insert(words.end(), more.begin(), more.end());
    base::CommandResult done = runDehydrated(words);
    if (done.status != 0) return failureOf(done);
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
