#include "operations/zones/dns_server.h"

#include <algorithm>

#include "base/size.h"
#include "base/status.h"

namespace zones {
namespace {

constexpr base::milliseconds responseLimit(10'000), transferLimit(120'000);
constexpr size_t maxTransferred = 200'000;  // records

std::pair<std::string, uint16_t> hostAndPort(std::string address) {
  std::optional<uint64_t> port = 53;
  const size_t colon = address.rfind(':');
  if (std::ranges::count(address, ':') == 1 || address.contains("]:")) {
    port = base::parseCount(address.substr(colon + 1));
    address.resize(colon);
  }
  if (!port || *port == 0 || *port > UINT16_MAX)
    throw base::ApiError(400, "invalid port; use HOST or HOST:PORT");
  std::erase_if(address, [](char each) { return each == '[' || each == ']'; });
  return {address, static_cast<uint16_t>(*port)};
}

}  // namespace

providers::Description rfc2136Description() {
  return {"rfc2136",
          "zone",
          "A DNS server that accepts signed updates, such as BIND, Knot or PowerDNS",
          {{"server", "The zone's primary server, as HOST or HOST:PORT", "", true}},
          false,
          "A TSIG key: the output of tsig-keygen or keymgr -t, or ALGORITHM:NAME:SECRET",
          true};
}

void DnsServer::fail(const std::string& why) const {
  throw base::ApiError(502, "DNS server " + address_ + ": " + why);
}

base::Task<> DnsServer::send(std::string message) {
  const size_t size = message.size();
  message.insert(message.begin(), {static_cast<char>(size >> 8), static_cast<char>(size & 0xff)});
  co_await stream_->write(message);
}

base::Task<std::string> DnsServer::receive(size_t size) {
  std::string bytes(size, '\0');
  for (std::span<char> rest(bytes); !rest.empty();) {
    const size_t count = co_await stream_->read(rest);
    if (count == 0) throw base::ApiError(502, "it closed the connection");
    rest = rest.subspan(count);
  }
  co_return bytes;
}

base::Task<DnsResponse> DnsServer::call(DnsExchange& exchange, bool sendsRequest) {
  try {
    if (!stream_) {
      const std::pair<std::string, uint16_t> peer = hostAndPort(address_);
      stream_ = co_await base::Stream::connectTcp(loop_, peer.first, peer.second, responseLimit);
    }
    base::Timer deadline(loop_);
    deadline.start(responseLimit, [this] { stream_->cancel("no response within 10 s"); });
    if (sendsRequest) co_await send(exchange.request());
    const std::string length = co_await receive(2);
    const size_t size =
        size_t{static_cast<uint8_t>(length[0])} << 8 | static_cast<uint8_t>(length[1]);
    const std::string message = co_await receive(size);
    co_return exchange.read(message);
  } catch (const std::exception& error) {
    stream_.reset();
    fail(error.what());
  }
}

base::Task<DnsResponse> DnsServer::query(std::string name, const char* type) {
  DnsExchange exchange = DnsExchange::query(name, type, key_);
  co_return co_await call(exchange, true);
}

// A transfer starts and ends with the SOA record (RFC 5936).
base::Task<> DnsServer::transfer(std::string zone, Listing& listing) {
  DnsExchange exchange = DnsExchange::query(zone, "AXFR", key_);
  const base::Time deadline = loop_.now() + transferLimit;
  for (size_t soas = 0, count = 0; soas < 2;) {
    DnsResponse response = co_await call(exchange, count == 0);
    count += response.answers.size();
    if (response.code != "NOERROR" || response.answers.empty() || count > maxTransferred ||
        loop_.now() > deadline)
      fail("the zone transfer failed");
    for (RecordSet& each : response.answers) {
      soas += each.type == "SOA" ? 1U : 0U;
      add(listing, std::move(each));
    }
    co_await loop_.nextTurn();
  }
}

base::Task<> DnsServer::lookUp(std::string zone, std::string name, Listing& listing) {
  Listing found;
  const std::vector<const char*> types =
      name.starts_with('_') ? std::vector{"TXT"} : std::vector{"A", "AAAA", "TXT", "MX"};
  for (const char* type : types) {
    DnsResponse response = co_await query(name, type);
    if (response.code != "NOERROR" && response.code != "NXDOMAIN")
      fail("it responded " + response.code + " for " + name);
    for (RecordSet& each : response.answers) {
      if (each.name == name) add(found, std::move(each));
    }
  }
  if (found.empty()) co_return;
  // The answers may come from a wildcard. An update that has only a prerequisite tells.
  for (RecordSet& each : found[name]) {
    const std::vector<Change> unchanged{{{each}, {each}}};
    if (!each.values.contains(foreignValue)) {
      DnsExchange exchange = DnsExchange::update(zone, unchanged, *key_);
      const DnsResponse response = co_await call(exchange, true);
      if (response.code == "NXRRSET") continue;
    }
    add(listing, std::move(each));
  }
}

base::Task<Listing> DnsServer::list(std::string zone, std::set<std::string> names) {
  // An empty update shows that the key may change the zone.
  std::vector<Change> none;
  co_await apply(zone, std::move(none));
  Listing listing;
  const base::Status transferred = co_await base::statusOf(transfer(zone, listing));
  if (transferred.ok()) co_return listing;
  stream_.reset();
  listing.clear();
  for (const std::string& each : names) co_await lookUp(zone, each, listing);
  co_return listing;
}

base::Task<> DnsServer::apply(std::string zone, std::vector<Change> changes) {
  DnsExchange exchange = DnsExchange::update(zone, changes, *key_);
  const DnsResponse response = co_await call(exchange, true);
  if (response.code == "NXRRSET" || response.code == "YXRRSET")
    fail("the records have changed since they were listed");
  if (response.code != "NOERROR")
    fail("it responded " + response.code + "; check that it is the primary server of " + zone +
         " and that the key may update it");
}

}  // namespace zones
