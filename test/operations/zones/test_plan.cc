// The plan of a zone, and the parsers of keys and labels.

#include "operations/zones/plan.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "labels/external_dns.h"
#include "operations/zones/batches.h"
#include "operations/zones/dns_message.h"

namespace {

const zones::RecordSet ours{"_drover.a.test", "TXT", 60, {"us"}},
    theirs{"_drover.a.test", "TXT", 60, {"them"}}, current{"a.test", "A", 60, {"192.0.2.1"}},
    old{"a.test", "A", 60, {"192.0.2.9"}}, alias{"a.test", "A", 0, {zones::foreignValue}};

zones::Plan planOf(const zones::WantedNames& wanted, const zones::RecordSets& existing,
                   bool hasExpired) {
  zones::Zone zone;
  zone.name = "test";
  zones::Listing listing;
  for (const zones::RecordSet& each : existing) add(listing, each);
  return planZone(zone, "us", wanted, listing, [=](const std::string&) { return hasExpired; });
}

}  // namespace

Test(plan, only_free_and_owned_names_change) {
  const std::tuple<const char*, zones::RecordSets, const char*, size_t> cases[] = {
      {"192.0.2.1", {}, "pending", 1},
      {"192.0.2.1", {ours, old}, "pending", 1},
      {"192.0.2.1", {ours, current}, "published", 0},
      {"192.0.2.1", {ours, {"a.test", "A", 1, {"192.0.2.1"}}}, "pending", 1},
      {"192.0.2.1", {ours, {"a.test", "A", 0, {"192.0.2.1"}}}, "published", 0},
      {"192.0.2.1", {ours, {"a.test", "A", 0, {"192.0.2.9"}}}, "pending", 1},
      {"192.0.2.1", {ours, {"a.test", "A", 0, {"192.0.2.1"}, true}}, "pending", 1},
      {"192.0.2.1", {{"a.test", "A", 0, {"192.0.2.1"}, true}}, "conflict", 0},
      {"192.0.2.1", {current}, "conflict", 0},
      {"192.0.2.1", {theirs}, "conflict", 0},
      {"192.0.2.1", {ours, theirs, old}, "conflict", 0},
      {"192.0.2.1", {ours, alias}, "conflict", 0},
      {"192.0.2.1", {{"a.test", "NS", 60, {"ns.other"}}}, "conflict", 0},
      {"192.0.2.1", {{"test", "NS", 60, {"ns.test"}}}, "pending", 1},
      {"10.0.0.1", {}, "withheld", 0},
      {"fd00::1", {}, "withheld", 0},
      {"", {ours, old}, "published", 0}};
  for (const auto& [address, existing, state, changes] : cases) {
    zones::WantedName name;
    if (const auto parsed = overlay::Address::parse(address)) name.addresses.insert(*parsed);
    const zones::Plan plan = planOf({{"a.test", name}}, existing, true);
    cr_expect_str_eq(plan.names.at(0).state.c_str(), state);
    cr_expect_eq(plan.changes.size(), changes);
  }
}

Test(plan, only_owned_names_are_deleted_and_only_after_they_expire) {
  cr_expect(planOf({}, {ours, old}, false).changes.empty());
  cr_expect(planOf({}, {theirs, old}, true).changes.empty());
  cr_expect(planOf({}, {}, true).changes.empty());
  const zones::Change change =
      planOf({}, {ours, old, {"a.test", "TXT", 60, {"spf"}}}, true).changes.at(0);
  cr_expect(change.before == zones::RecordSets({ours, old}) && change.after.empty());
}

Test(plan, the_largest_zone_fits_into_its_status_and_into_dns_messages) {
  zones::WantedName name;
  for (int index = 0; index < 33; index++)
    name.addresses.insert(overlay::Address::parse("192.0.2." + std::to_string(index)).value());
  const std::string label(63, 'a'), suffix = "." + label + "." + label + "." + label + ".test";
  zones::WantedNames wanted;
  for (size_t index = 0; index <= zones::maxNames; index++)
    wanted[std::to_string(index) + suffix] = name;
  const zones::Plan plan = planOf(wanted, {}, false);
  cr_assert_eq(plan.changes.size(), zones::maxNames);
  cr_expect_eq(plan.changes[0].after.at(1).values.size(), zones::maxAddresses);
  cr_expect_lt(zones::namesJson(plan.names).size(), 1'000'000);
  const zones::TsigKey key = zones::parseTsigKey("k:c2VjcmV0");
  const zones::Batch batch = zones::batchesOf(plan.changes, {}).at(0);
  cr_expect_no_throw(zones::DnsExchange::update("test", batch, key), base::ApiError);
}

Test(records, a_provider_can_mark_a_set_as_outdated) {
  const zones::RecordSets sets = zones::readRecords(base::parseJson(R"({"Records": [
      {"Name": "a.test", "Type": "A", "Values": ["192.0.2.1"], "Outdated": true},
      {"Name": "b.test", "Type": "A", "Values": ["192.0.2.1"], "Outdated": "no"}]})"));
  cr_expect(sets.at(0).isOutdated && !sets.at(1).isOutdated);
  base::JsonWriter json;
  writeRecords(json.object(), "Records", sets);
  cr_expect(zones::readRecords(base::parseJson(json.endObject().text())) == sets);
}

Test(batches, existing_names_go_first_and_refused_names_last_and_alone) {
  const auto added = [](const char* name) { return zones::Change{{}, {{name, "A"}}}; };
  std::string order;
  for (const zones::Batch& batch : zones::batchesOf(
           {added("x"), added("y"), added("z"), added("m"), {{old}, {current}}, added("n")},
           {{"x", 2}, {"y", 1}, {"z", 1}})) {
    for (const zones::Change& each : batch) order += changedName(each);
    order += "|";
  }
  cr_expect_str_eq(order.c_str(), "a.test|mn|y|z|x|");
}

Test(tsig, keys_are_accepted_as_their_tools_print_them) {
  const zones::TsigKey expected{"k", "hmac-sha256", "c2VjcmV0"};
  for (const char* each : {"k:c2VjcmV0\n", "\xEF\xBB\xBFHMAC-SHA256:k:c2VjcmV0\r\n",
                           "key k { secret \"c2VjcmV0\"; algorithm hmac-sha256; };",
                           "key \"k\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2VjcmV0\";\n};\n",
                           ("# hmac-sha256:k:c2VjcmV0\nkey:\n  - id: k\n    algorithm: "
                            "hmac-sha256\n    secret: c2VjcmV0\n")})
    cr_expect(zones::parseTsigKey(each) == expected, "%s", each);
  for (const char* each : {"", "c2VjcmV0", "k:!"})
    cr_expect_throw(zones::parseTsigKey(each), base::ApiError);
}

Test(tsig, an_unsigned_response_is_refused) {
  auto exchange = zones::DnsExchange::query("a.test", "A", zones::parseTsigKey("k:c2VjcmV0"));
  std::string response = exchange.request().substr(0, 2) + '\x80' + std::string(9, '\0');
  cr_expect_throw(exchange.read(response), base::ApiError);
}

Test(names, ranchers_template_is_filled_in) {
  labels::Labels given{{"io.rancher.stack_service.name", "Shop/my_web"},
                       {"io.rancher.service.external_dns", "auto"}};
  cr_expect(labels::dnsRequestOf(given, "default").relativeName == "my-web.shop.default");
  given["io.drover.external-dns"] = "false";
  cr_expect(labels::dnsRequestOf(given, "default").optsOut);
}
