#pragma once

// ACME Renewal Information (RFC 9773): the period in which the server wants a certificate renewed.
// A server moves it into the past when it revokes the certificate.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ingress/tls/acme.h"
#include "ingress/tls/certificates.h"

namespace ingress {

// Returns the certificate's identifier (section 4.1), or an empty text if it does not name the key
// of its issuer.
std::string renewalId(const Certificate& certificate);

// Returns a time within the suggested window of a RenewalInfo object, in seconds since 1970, or
// nothing if it has no valid window. The same `seed` selects the same time.
std::optional<int64_t> parseRenewalTime(std::string_view json, uint64_t seed);

struct RenewalAdvice {
  std::optional<int64_t> renewAt = {};  // nothing if the server gave no advice
  std::chrono::seconds askAgainAfter = std::chrono::hours(6);
  std::string fault = {};  // empty also if the server does not offer renewal information
};
// Asks the server about a certificate in PEM. Blocks for up to 20 seconds.
RenewalAdvice fetchRenewalAdvice(const AcmeServer& server, const std::string& pem);

}  // namespace ingress
