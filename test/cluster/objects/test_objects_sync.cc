// What members copy from each other, what survives restarts, a disk that is full, and messages that
// make no sense.

#include <criterion/criterion.h>

#include <string>
#include <utility>
#include <vector>

#include "cluster/objects/voters.h"
#include "test/cluster/objects/objects_stage.h"

using cluster::EditResult;
using cluster::ObjectOptions;
using cluster::Time;
using cluster::writeBallot;
using cluster::writeSlot;
using cluster::writeVersion;
using cluster::wire::Message;
using test::nodeId;
using test::ObjectStage;
using EditVerdict = cluster::EditResult::Verdict;

Test(object_sync, a_member_that_was_away_catches_up) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.makeDone(stage.create(0, "b", "one"));
  stage.run(Time(50));
  stage.cutOff(2);
  stage.makeDone(stage.edit(0, "a", 1, "two"));
  stage.makeDone(stage.edit(1, "a", 2, "three"));
  stage.makeDone(stage.erase(0, "b", 1));
  stage.makeDone(stage.create(1, "c", "one"));
  cr_expect_eq(stage.shown(2, "a"), "1=one");
  stage.heal();
  stage.run(2 * stage.options.compareEvery);
  cr_expect(stage.allShow("a", "3=three") && stage.allShow("b", "") && stage.allShow("c", "1=one"));
  cr_expect(stage.allAgree());
}

Test(object_sync, those_that_have_the_same_say_only_so) {
  ObjectStage stage(3);
  for (int i = 0; i < 100; i++) stage.makeDone(stage.create(0, std::to_string(i), "value"));
  stage.run(Time(10'000));
  size_t bytes = 0, digests = 0;
  stage.passes = [&](const ObjectStage::Letter& letter) {
    bytes += letter.message.ByteSizeLong();
    digests += letter.message.has_object_digest();
    return true;
  };
  stage.run(Time(20'000));
  cr_expect_geq(digests, 20);
  cr_expect_lt(bytes / digests, 150, "%zu bytes for one comparison", bytes / digests);
}

Test(object_sync, only_what_differs_is_sent_and_large_ones_in_several_answers) {
  ObjectOptions options;
  options.maxDelta = 1'000;
  ObjectStage stage(2, 1, options);
  for (int i = 0; i < 200; i++)
    stage.makeDone(stage.create(0, "key" + std::to_string(i), std::string(100, 'v')));
  stage.run(Time(5'000));
  size_t slots = 0, deltas = 0;
  stage.passes = [&](const ObjectStage::Letter& letter) {
    slots += static_cast<size_t>(letter.message.object_delta().slots_size());
    deltas += letter.message.object_delta().slots_size() > 0;
    cr_assert_leq(letter.message.object_delta().slots_size(), 11);
    return !letter.message.has_object_news();
  };
  stage.makeDone(stage.edit(0, "key7", 1, "two"));
  stage.run(2 * stage.options.compareEvery);
  cr_expect_eq(stage.shown(1, "key7"), "2=two");
  cr_expect_leq(slots, 2, "each may ask for it");
  slots = deltas = 0;
  stage.add(1);
  stage.settle();
  stage.run(Time(5'000));
  cr_expect(stage.allAgree());
  cr_expect_eq(stage.shown(2, "key199"), "1=" + std::string(100, 'v'));
  cr_expect_geq(deltas, 18);
}

Test(object_sync, after_a_restart_all_is_as_before) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.makeDone(stage.create(1, "b", "one", true));
  stage.makeDone(stage.create(1, "c", "one"));
  stage.run(Time(50));
  stage.makeDone(stage.edit(2, "a", 1, "two"));
  stage.makeDone(stage.erase(2, "c", 1));
  stage.run(Time(50));
  uint64_t hash = stage[0].hash();
  for (size_t i = 0; i < 3; i++) stage.start(i);
  for (size_t i = 0; i < 3; i++) {
    cr_expect_eq(stage.shown(i, "a"), "2=two");
    cr_expect_eq(stage.shown(i, "b"), "1=one");
    cr_expect(stage[i].find("b")->confidential);
    cr_expect_null(stage[i].find("c"));
    cr_expect_eq(stage[i].hash(), hash);
    cr_expect(stage[i].voters() == stage.counting);
  }
  stage.makeDone(stage.edit(0, "a", 2, "three"));
  cr_expect(stage.end(stage.edit(1, "c", 1, "two")).verdict == EditVerdict::conflict);
}

// Promises outlive the process: what was begun before cannot be accepted behind a newer one.
Test(object_sync, a_restart_between_promise_and_acceptance_forgets_nothing) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.run(Time(50));
  stage.sites[2]->isDown = true;
  // What 0 asks 1 to accept comes late.
  std::vector<ObjectStage::Letter> late;
  stage.passes = [&](const ObjectStage::Letter& letter) {
    bool isAccept = letter.from == 0 && letter.message.object_ask().has_accept();
    if (isAccept) late.push_back(letter);
    return !isAccept;
  };
  stage.edit(0, "a", 1, "late");
  stage.run(Time(20));
  cr_assert_eq(late.size(), 2, "to each other one");
  stage.sites[0]->isDown = true;
  stage.start(2);
  stage.makeDone(stage.edit(2, "a", 1, "two"));
  stage.start(1);
  stage[1].receive(stage.now, nodeId(0), late[0].message);
  cr_expect_eq(stage.sites[1]->disk.at("a").accepted.version->value, "two");
  cr_expect_eq(stage.sites[1]->disk.at("a").accepted.version->index, 2);
}

Test(object_sync, whose_disk_takes_nothing_promises_nothing) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.run(Time(50));
  auto isUntouched = [&](size_t site) {
    const cluster::Slot& slot = stage.sites[site]->disk.at("a");
    return slot.accepted.index() == 1 && slot.promised.counter == 1 &&
           stage.shown(site, "a") == "1=one";
  };
  // Of two with a full disk none says anything.
  stage.sites[1]->isDiskFull = stage.sites[2]->isDiskFull = true;
  EditResult result = stage.end(stage.edit(0, "a", 1, "two"));
  cr_expect(result.verdict == EditVerdict::unreachable);
  cr_expect_eq(result.silent.size(), 2);
  cr_expect(isUntouched(1) && isUntouched(2));
  // Without one of three all goes on, also at itself.
  stage.sites[1]->isDiskFull = false;
  stage.makeDone(stage.edit(0, "a", 1, "two"));
  stage.run(Time(50));
  EditResult own = stage.end(stage.edit(2, "a", 2, "three"));
  cr_expect(own.verdict == EditVerdict::done);
  cr_expect_eq(stage.sites[2]->disk.at("a").accepted.index(), 1);
  cr_expect_eq(stage.shown(2, "a"), "3=three", "it sees what it cannot store");
  stage.run(Time(50));
  cr_expect_eq(stage.shown(0, "a"), "3=three");
  stage.sites[2]->isDiskFull = false;
  stage.run(2 * stage.options.compareEvery);
  cr_expect(stage.allShow("a", "3=three") && stage.allAgree());
}

Test(object_sync, a_member_with_a_full_disk_follows_all_changes_and_stores_them_later) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.makeDone(stage.create(0, "c", "three"));
  stage.run(Time(50));
  stage.sites[2]->isDiskFull = true;
  stage.makeDone(stage.erase(0, "a", 1));
  stage.makeDone(stage.create(0, "b", "two"));
  stage.run(2 * stage.options.compareEvery);
  std::string listed;
  stage[2].each("", [&listed](const std::string& key, const auto&) { listed += key; });
  cr_expect_eq(listed, "bc");
  cr_expect(stage.allShow("a", "") && stage.allShow("b", "1=two"));
  cr_expect_not(stage.sites[2]->disk.contains("b"));
  stage.sites[2]->isDiskFull = false;
  stage.run(2 * stage.options.compareEvery);
  stage.start(2);
  cr_expect(stage.allShow("a", "") && stage.allShow("b", "1=two") && stage.allAgree());
}

Test(object_sync, one_that_cannot_be_kept_is_not_made_alone) {
  ObjectStage stage(1);
  stage.sites[0]->isDiskFull = true;
  EditResult result = stage.end(stage.create(0, "a", "one"));
  cr_expect(result.verdict == EditVerdict::unreachable);
  cr_expect_null(stage[0].find("a"));
}

Test(object_sync, what_makes_no_sense_changes_nothing) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.run(Time(5'000));
  cluster::Slots before = stage.sites[0]->disk;
  uint64_t hash = stage[0].hash();
  uint64_t voters = stage[0].find(cluster::votersKey)->index;
  cluster::Ballot high{1'000, nodeId(1)};
  cluster::ObjectVersion version;
  version.index = 2;
  version.value = "forged";
  std::vector<Message> messages;
  auto ask = [&](const std::string& key, const cluster::Ballot& ballot) {
    messages.push_back(cluster::envelope(nodeId(1)));
    cluster::wire::ObjectAsk& ask = *messages.back().mutable_object_ask();
    ask.set_number(7);
    ask.set_key(key);
    writeBallot(*ask.mutable_ballot(), ballot);
    ask.set_voters(voters);
    writeVersion(*ask.mutable_accept(), version);
    return &ask;
  };
  ask("", high);
  ask(std::string(513, 'k'), high);
  ask("a", {});
  ask("a", {UINT64_MAX, nodeId(1)});
  ask("a", high)->mutable_accept()->set_index(0);
  ask("a", high)->mutable_accept()->set_deleted(true);
  ask("a", high)->set_voters(voters - 1);
  ask("a", high)->set_voters(voters + 1);
  ask(cluster::votersKey, high);
  for (const char* key : {"a", cluster::votersKey}) {
    cluster::wire::ObjectSlot slot;
    writeSlot(slot, key, {high, {high, std::make_shared<cluster::ObjectVersion>(version)}, {}});
    slot.mutable_committed()->set_counter(2'000);
    slot.mutable_committed()->set_node(std::string(nodeId(1).text()));
    Message message = cluster::envelope(nodeId(1));
    *message.mutable_object_news()->add_slots() = slot;
    messages.push_back(message);
    *message.mutable_object_digest()->mutable_voters_slot() = slot;
    messages.push_back(message);
    *message.mutable_object_delta()->add_slots() = slot;
    messages.push_back(message);
    message.mutable_object_answer()->set_number(3);
    *message.mutable_object_answer()->mutable_slot() = slot;
    messages.push_back(message);
  }
  for (const Message& message : messages) {
    stage[0].receive(stage.now, nodeId(1), message);
    stage.run(Time(20));
    cr_expect_eq(stage[0].hash(), hash);
    cr_expect_eq(stage.shown(0, "a"), "1=one");
  }
  for (const auto& [key, slot] : before)
    cr_expect(stage.sites[0]->disk.at(key).promised == slot.promised, "%s", key.c_str());
  cr_expect(stage[0].voters() == stage.counting);
  stage.makeDone(stage.edit(1, "a", 1, "two"));
}

Test(object_sync, answers_nobody_asked_for_are_ignored) {
  ObjectStage stage(3);
  stage.makeDone(stage.create(0, "a", "one"));
  stage.run(Time(50));
  stage.sites[1]->isDown = stage.sites[2]->isDown = true;
  ObjectStage::Result result = stage.edit(0, "a", 1, "two");
  Message forged = cluster::envelope(nodeId(1));
  cluster::wire::ObjectAnswer& answer = *forged.mutable_object_answer();
  for (uint64_t number = 0; number < 50; number++) {
    answer.set_number(number);
    answer.set_verdict(cluster::wire::ObjectAnswer::ACCEPTED);
    answer.set_accepting(true);
    stage[0].receive(stage.now, nodeId(1), forged);
    answer.set_verdict(cluster::wire::ObjectAnswer::COPIED);
    stage[0].receive(stage.now, nodeId(1), forged);
    answer.set_verdict(cluster::wire::ObjectAnswer::PROMISED);
    answer.set_accepting(false);
    writeSlot(*answer.mutable_slot(), "another", {});
    stage[0].receive(stage.now, nodeId(1), forged);
    writeSlot(*answer.mutable_slot(), "a", {});
    stage[0].receive(stage.now, nodeId(9), forged);
  }
  cr_expect_not(result->has_value());
  cr_expect(stage.end(result).verdict == EditVerdict::unreachable);
  cr_expect_eq(stage.sites[0]->disk.at("a").accepted.index(), 1);
}

// It was told to copy from somebody who then does not know of such voters itself.
Test(object_sync, who_knows_no_voters_has_none_to_tell) {
  ObjectStage stage(1);
  stage.add(1);
  stage.cutOff(1);
  Message copy = cluster::envelope(nodeId(0));
  copy.mutable_object_copy()->set_number(7);
  copy.mutable_object_copy()->set_voters(5);
  stage[1].receive(stage.now, nodeId(0), copy);
  Message delta = cluster::envelope(nodeId(0));
  for (uint64_t number = 1; number < 10; number++) {
    delta.mutable_object_delta()->set_number(number);
    stage[1].receive(stage.now, nodeId(0), delta);
  }
  cr_expect(stage[1].voters().empty());
  stage.heal();
  stage.settle();
  cr_expect_eq(stage[1].voters().size(), 2);
}
