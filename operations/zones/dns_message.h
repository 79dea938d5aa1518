#pragma once

// Queries, updates (RFC 2136) and their signatures (RFC 8945), with ldns. No I/O. Functions throw
// base::ApiError.

#include <optional>

#include "operations/zones/records.h"

namespace zones {

struct TsigKey {
  std::string name, algorithm, secret;  // the secret in Base64
  bool operator==(const TsigKey&) const = default;
};
// Accepts [ALGORITHM:]NAME:SECRET, and the output of tsig-keygen and of keymgr -t.
TsigKey parseTsigKey(std::string_view text);

struct DnsResponse {
  std::string code;  // such as NOERROR or REFUSED
  bool isAuthoritative = false;
  RecordSets answers, additional;  // one value in each
};

// One request, and the verification of its responses. Without a key, nothing is signed.
class DnsExchange {
 public:
  static DnsExchange query(const std::string& name, const char* type,
                           const std::optional<TsigKey>& key);
  // The prerequisites make the update fail if the zone differs from any `before`.
  static DnsExchange update(const std::string& zone, std::span<const Change> changes,
                            const TsigKey& key);

  const std::string& request() const { return request_; }
  // A zone transfer has several responses.
  DnsResponse read(std::string_view message);

 private:
  DnsExchange(std::string request, std::string mac, std::optional<TsigKey> key)
      : request_(std::move(request)), mac_(std::move(mac)), key_(std::move(key)) {}

  std::string request_, mac_;  // the MAC of the last message
  std::optional<TsigKey> key_;
  bool hasRead_ = false;
};

}  // namespace zones
