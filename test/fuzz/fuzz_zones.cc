// Zone specs, TSIG keys, listings of providers, labels and DNS responses are parsed or refused.

#include <string>

#include "base/api_error.h"
#include "labels/external_dns.h"
#include "operations/zones/dns_message.h"
#include "operations/zones/plan.h"
#include "test/fuzz/feed.h"

namespace {

void parseOne(char kind, std::string_view text) {
  zones::Zone zone;
  if (kind == 's') zones::changeZone(base::decodeRequest<api::ZoneSpec>(text), zone);
  if (kind == 'k') zones::parseTsigKey(text);
  if (kind == 't')
    labels::dnsRequestOf({{std::string(labels::rancherDnsTemplateLabel), std::string(text)}}, "a");
  if (kind == 'l') {
    zones::Listing listing;
    for (zones::RecordSet& each : zones::readRecords(base::parseJson(text)))
      add(listing, std::move(each));
    zone.name = "test";
    for (const zones::Change& each :
         planZone(zone, "us", {}, listing, [](const std::string&) { return true; }).changes)
      fuzz::require(each.before.at(0).values.contains("us"));
  }
  if (kind == 'r') {
    auto exchange = zones::DnsExchange::query("a.test", "A", std::nullopt);
    exchange.read(exchange.request().substr(0, 2).append(text));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  try {
    if (!input.empty()) parseOne(input[0], input.substr(1));
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() >= 400);
  }
  return 0;
}
