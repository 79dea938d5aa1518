#include "ingress/tls/renewal_info.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <stdexcept>

#include "base/command.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/response_text.h"
#include "docker/status_text.h"

namespace ingress {
namespace {

// The limits that section 4.3.2 suggests for Retry-After.
constexpr std::chrono::seconds shortestRenewalPoll(60), longestRenewalPoll(24 * 3'600);
constexpr std::chrono::seconds renewalPollAfterError(3'600);

std::string bytesOf(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(text)),
          static_cast<size_t>(::ASN1_STRING_length(text))};
}

// Returns the body in `out` and the headers in `err`. Throws std::runtime_error.
base::CommandResult getFromAcmeServer(const std::string& url) {
  base::CommandResult result =
      base::runCommand({"curl", "--disable", "--silent", "--fail", "--globoff", "--proto",
                        "=https,http", "--max-time", "10", "--max-filesize", "65536",
                        "--user-agent", "drover", "--dump-header", "/dev/stderr", "--url", url});
  if (result.status != 0)
    throw std::runtime_error("cannot get " + url + ": curl exited with status " +
                             std::to_string(result.status));
  return result;
}

}  // namespace

std::string renewalId(const Certificate& certificate) {
  const ASN1_OCTET_STRING* key = ::X509_get0_authority_key_id(certificate.what.get());
  if (!key) return {};
  // The identifier has the serial number as DER encodes it, where a set first bit means negative.
  std::string serial = bytesOf(::X509_get0_serialNumber(certificate.what.get()));
  if (serial.empty() || static_cast<unsigned char>(serial.front()) >= 0x80)
    serial.insert(0, 1, '\0');
  return base64Url(bytesOf(key)) + "." + base64Url(serial);
}

std::optional<int64_t> parseRenewalTime(std::string_view text, uint64_t seed) {
  const rapidjson::Document json = base::parseJson(text);
  const rapidjson::Value& window = base::child(json, "suggestedWindow");
  constexpr int64_t nanosecondsPerSecond = 1'000'000'000;
  const int64_t start = docker::parseTime(base::text(window, "start")) / nanosecondsPerSecond;
  const int64_t end = docker::parseTime(base::text(window, "end")) / nanosecondsPerSecond;
  if (start <= 0 || end <= start) return std::nullopt;
  return start + static_cast<int64_t>(seed % static_cast<uint64_t>(end - start));
}

RenewalAdvice fetchRenewalAdvice(const AcmeServer& server, const std::string& pem) {
  try {
    const std::string id = renewalId(parseCertificate(pem));
    const rapidjson::Document directory =
        base::parseJson(getFromAcmeServer(directoryUrl(server)).out);
    std::string url(base::text(directory, "renewalInfo"));
    if (id.empty() || url.empty()) return {.askAgainAfter = longestRenewalPoll};
    if (!url.ends_with('/')) url += '/';
    const base::CommandResult response = getFromAcmeServer(url + id);
    RenewalAdvice advice{parseRenewalTime(response.out, base::hashOf(id))};
    if (!advice.renewAt) throw std::runtime_error(url + id + " has no valid renewal window");
    if (const auto delay = base::retryAfter(response.err, std::time(nullptr)))
      advice.askAgainAfter = std::clamp(*delay, shortestRenewalPoll, longestRenewalPoll);
    return advice;
  } catch (const std::runtime_error& error) {
    return {.askAgainAfter = renewalPollAfterError, .fault = error.what()};
  }
}

}  // namespace ingress
