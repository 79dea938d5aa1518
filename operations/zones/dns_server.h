#pragma once

// A DNS server, reached over TCP. This is the built-in provider rfc2136. All calls have time
// limits, and throw base::ApiError.

#include <memory>

#include "base/stream.h"
#include "operations/providers/protocol.h"
#include "operations/zones/dns_message.h"

namespace zones {

providers::Description rfc2136Description();

// Runs one call at a time.
class DnsServer {
 public:
  // `address` is HOST, HOST:PORT or [HOST]:PORT.
  DnsServer(base::Loop& loop, std::string address, std::optional<TsigKey> key = std::nullopt)
      : loop_(loop), address_(std::move(address)), key_(std::move(key)) {}

  base::Task<DnsResponse> query(std::string name, const char* type);
  // Transfers the zone. If the server does not allow that, queries `names`.
  base::Task<Listing> list(std::string zone, std::set<std::string> names);
  // Applies all changes or none.
  base::Task<> apply(std::string zone, std::vector<Change> changes);

 private:
  base::Task<DnsResponse> call(DnsExchange& exchange, bool sendsRequest);
  base::Task<> send(std::string message);
  base::Task<std::string> receive(size_t size);
  base::Task<> transfer(std::string zone, Listing& listing);
  base::Task<> lookUp(std::string zone, std::string name, Listing& listing);
  [[noreturn]] void fail(const std::string& why) const;

  base::Loop& loop_;
  std::string address_;
  std::optional<TsigKey> key_;
  std::unique_ptr<base::Stream> stream_;
};

}  // namespace zones
