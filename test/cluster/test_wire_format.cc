// The wire format is frozen: each message is written as it was, and what was written then is read.

#include <criterion/criterion.h>

#include <map>
#include <regex>
#include <sstream>
#include <string>

#include "cluster/ca/cluster_config.h"
#include "cluster/wire.pb.h"
#include "cluster/wire_version.h"
#include "test/golden.h"

using namespace cluster;

namespace {

const std::string ip = std::string(10, '\0') + "\xff\xff\x0a\x01\x02\x03";

std::string id(char letter) {
  return std::string(25, letter);
}

void fill(wire::MemberUpdate& update) {
  update.set_id(id('m'));
  update.set_status(wire::FAILED);
  update.set_incarnation(1'000'000'000'007);
  update.set_from(id('f'));
  update.set_name("db-2");
  update.set_ip(ip);
  update.set_gossip_port(7946);
  update.set_api_port(2377);
  update.set_session(0x0102030405060708);
  update.set_wire_version(1);
  update.set_age(300);
}

void fill(wire::OwnerDelta& delta) {
  delta.set_owner(id('o'));
  delta.set_base(1);
  delta.set_version(300);
  delta.set_floor(2);
  delta.set_purged(3);
  delta.set_source(400);
  delta.set_reloading(true);
  wire::Record& record = *delta.add_records();
  record.set_key("container/c1");
  record.set_version(299);
  record.set_value("{}");
  record.set_confidential(true);
  wire::Record& tombstone = *delta.add_records();
  tombstone.set_key("network/n1");
  tombstone.set_version(300);
  tombstone.set_deleted(true);
}

void fill(wire::Ballot& ballot, uint64_t counter) {
  ballot.set_counter(counter);
  ballot.set_node(id('n'));
}

void fill(wire::ObjectVersion& version) {
  version.set_index(301);
  version.set_value("{}");
  version.set_deleted(true);
  version.set_confidential(true);
  version.set_edit(0x5152535455565758);
}

void fill(wire::ObjectSlot& slot) {
  slot.set_key("network/n1");
  fill(*slot.mutable_accepted(), 302);
  fill(*slot.mutable_version());
  fill(*slot.mutable_committed(), 301);
  fill(*slot.mutable_committed_version());
}

wire::Message message() {
  wire::Message message;
  message.set_version(1);
  message.set_oldest_reader(1);
  message.set_sender(id('s'));
  return message;
}

// One of each, with a value in every field.
std::map<std::string, wire::Message> messages() {
  std::map<std::string, wire::Message> all;
  auto next = [&all](const char* name) -> wire::Message& { return all[name] = message(); };
  wire::Message& ping = next("ping");
  ping.mutable_ping()->set_sequence(200);
  ping.mutable_ping()->set_target(id('t'));
  wire::PingRequest& request = *next("ping_request").mutable_ping_request();
  request.set_sequence(201);
  request.set_target(id('t'));
  request.set_ip(ip);
  request.set_gossip_port(7946);
  next("ack").mutable_ack()->set_sequence(202);
  next("nack").mutable_nack()->set_sequence(203);
  wire::Message& gossip = next("gossip");
  gossip.mutable_gossip();
  fill(*gossip.add_updates());
  wire::MembersSync& sync = *next("members_sync").mutable_members_sync();
  sync.set_answer_wanted(true);
  sync.set_hash(0x1112131415161718);
  next("removed").mutable_removed();
  next("cloned").mutable_cloned()->set_other("10.0.0.1:7946");
  fill(*next("state_news").mutable_state_news()->add_deltas());
  wire::StateDigest& digest = *next("state_digest").mutable_state_digest();
  digest.set_hash(0x2122232425262728);
  wire::OwnerVersion& version = *digest.add_versions();
  version.set_owner(id('o'));
  version.set_version(300);
  version.set_clean(301);
  version.set_hash(0x3132333435363738);
  digest.set_answer_wanted(true);
  digest.set_partial(true);
  digest.add_bucket_hashes(0x4142434445464748);
  digest.set_buckets(5);
  wire::StateDelta& delta = *next("state_delta").mutable_state_delta();
  fill(*delta.add_deltas());
  delta.set_more(true);
  wire::ClaimAsk& ask = *next("claim_ask").mutable_claim_ask();
  ask.set_claim(7);
  ask.set_key("name/web");
  ask.set_holder("holder");
  ask.set_keep_ms(5000);
  wire::ClaimAnswer& answer = *next("claim_answer").mutable_claim_answer();
  answer.set_claim(7);
  answer.set_verdict(wire::ClaimAnswer::HELD);
  answer.set_holder("holder");
  answer.set_owner(id('o'));
  answer.set_version(300);
  wire::ClaimRelease& release = *next("claim_release").mutable_claim_release();
  release.set_key("name/web");
  release.set_holder("holder");
  wire::FreshnessQuestion& question = *next("freshness_question").mutable_freshness_question();
  question.set_number(0x5152535455565758);
  question.set_target("/v1.41/containers/json?all=1");
  question.set_tag("\"1f-2\"");
  wire::FreshnessAnswer& fresh = *next("freshness_answer").mutable_freshness_answer();
  fresh.set_number(0x5152535455565758);
  fresh.set_same(true);
  wire::ObjectAsk& objectAsk = *next("object_ask").mutable_object_ask();
  objectAsk.set_number(7);
  objectAsk.set_key("network/n1");
  fill(*objectAsk.mutable_ballot(), 303);
  objectAsk.set_voters(300);
  fill(*objectAsk.mutable_accept());
  fill(*objectAsk.mutable_voters_slot());
  wire::ObjectAnswer& objectAnswer = *next("object_answer").mutable_object_answer();
  objectAnswer.set_number(7);
  objectAnswer.set_verdict(wire::ObjectAnswer::PREEMPTED);
  fill(*objectAnswer.mutable_promised(), 304);
  fill(*objectAnswer.mutable_slot());
  objectAnswer.set_accepting(true);
  fill(*next("object_news").mutable_object_news()->add_slots());
  wire::ObjectDigest& objectDigest = *next("object_digest").mutable_object_digest();
  objectDigest.set_number(7);
  objectDigest.set_voters(300);
  objectDigest.set_hash(0x6162636465666768);
  objectDigest.set_buckets(5);
  wire::ObjectHave& have = *objectDigest.add_have();
  have.set_key("network/n1");
  fill(*have.mutable_accepted(), 302);
  fill(*have.mutable_committed(), 301);
  fill(*objectDigest.mutable_voters_slot());
  wire::ObjectDelta& objectDelta = *next("object_delta").mutable_object_delta();
  objectDelta.set_number(7);
  objectDelta.set_voters(300);
  objectDelta.add_bucket_hashes(0x7172737475767778);
  fill(*objectDelta.add_slots());
  objectDelta.set_more(true);
  wire::ObjectCopy& objectCopy = *next("object_copy").mutable_object_copy();
  objectCopy.set_number(7);
  objectCopy.set_voters(300);
  next("object_snapshot_request").mutable_object_snapshot_request()->set_after("network/n0");
  wire::Message& later = next("object_snapshot");
  later.set_object_generation(305);
  wire::ObjectSnapshot& snapshot = *later.mutable_object_snapshot();
  snapshot.set_after("network/n0");
  fill(*snapshot.add_slots());
  fill(*snapshot.mutable_slots(0)->mutable_version()->mutable_origin(), 306);
  snapshot.set_more(true);
  return all;
}

wire::Batch batch() {
  wire::Batch batch;
  for (auto& [name, message] : messages()) *batch.add_messages() = std::move(message);
  return batch;
}

}  // namespace

Test(wire_format, every_message_is_written_as_it_was) {
  std::string today;
  for (const auto& [name, message] : messages())
    today += name + " " + toHex(message.SerializeAsString()) + "\n";
  today += "batch " + toHex(batch().SerializeAsString()) + "\n";
  test::expectGolden("wire_messages", today);
}

Test(wire_format, what_was_written_then_is_read) {
  std::map<std::string, wire::Message> expected = messages();
  std::istringstream lines(test::golden("wire_messages"));
  size_t read = 0;
  for (std::string name, hex; lines >> name >> hex; read++) {
    std::string bytes = *fromHex(hex);
    if (name == "batch") {
      wire::Batch batch;
      cr_assert(batch.ParseFromString(bytes));
      cr_expect_eq(static_cast<size_t>(batch.messages_size()), expected.size());
      continue;
    }
    wire::Message message;
    cr_assert(message.ParseFromString(bytes), "%s", name.c_str());
    cr_expect(message.SerializeAsString() == expected.at(name).SerializeAsString(), "%s",
              name.c_str());
    cr_expect_eq(message.body_case(), expected.at(name).body_case(), "%s", name.c_str());
  }
  cr_expect_eq(read, expected.size() + 1);
}

// Numbers and types of all fields and values, also of those that no test fills in.
Test(wire_format, fields_keep_their_numbers_and_types) {
  std::istringstream lines(test::sourceFile("cluster/wire.proto"));
  const std::regex block(R"(^\s*(message|enum)\s+(\w+)\s*\{)");
  const std::regex field(R"(((?:repeated )?\w+) (\w+) = (\d+);)");
  const std::regex value(R"(\b([A-Z]+) = (\d+);)");
  std::string today, within;
  for (std::string line; std::getline(lines, line);) {
    line.erase(std::min(line.find("//"), line.size()));
    std::smatch found;
    std::string of = within;
    if (std::regex_search(line, found, block)) {
      of = found[2];
      bool isInner = found[1] == "enum" && line.find('}') != std::string::npos;
      if (!isInner) within = of;
    }
    for (std::sregex_iterator each(line.begin(), line.end(), value), end; each != end; ++each)
      today += of + "." + (*each)[1].str() + " = " + (*each)[2].str() + "\n";
    for (std::sregex_iterator each(line.begin(), line.end(), field), end; each != end; ++each)
      today +=
          of + "." + (*each)[2].str() + " = " + (*each)[3].str() + " " + (*each)[1].str() + "\n";
  }
  test::expectGolden("wire_fields", today);
}

// What a newer node adds without a new version.
Test(wire_format, unknown_fields_and_bodies_are_skipped) {
  wire::Message parsed;
  std::string known = messages().at("gossip").SerializeAsString();
  cr_assert(parsed.ParseFromString(known + *fromHex("ba06026869")), "field 103, \"hi\"");
  cr_expect_eq(parsed.updates_size(), 1);
  cr_expect_eq(parsed.body_case(), wire::Message::kGossip);
  std::string head = message().SerializeAsString();
  cr_assert(parsed.ParseFromString(head + *fromHex("b20900")), "a body of number 150");
  cr_expect_eq(parsed.body_case(), wire::Message::BODY_NOT_SET);
}

// A new version needs a line in docs/design/formats.md, and golden files beside those of before.
Test(wire_format, is_version_4) {
  cr_expect_eq(wireVersion, 4);
  cr_expect_eq(wireOldestPeer, 3);
}

Test(wire_format, tells_the_previous_release_from_earlier_builds_of_its_version) {
  cr_expect_eq(wireVersionOfPeer(3, false), 3);
  cr_expect_lt(wireVersionOfPeer(3, true), wireOldestPeer);
  cr_expect_eq(wireVersionOfPeer(wireVersion, true), wireVersion);
  cr_expect_eq(wireVersionOfPeer(0, true), wireOldestPeer, "an unknown version");
}
