// Tombstones are collected, and an erased object does not come back.

#include <criterion/criterion.h>

#include <algorithm>
#include <string>
#include <vector>

#include "test/cluster/objects/objects_stage.h"

using cluster::EditResult;
using cluster::ObjectOptions;
using cluster::Time;
using test::nodeId;
using test::ObjectStage;
using EditVerdict = cluster::EditResult::Verdict;

namespace {

ObjectOptions collectingAt(size_t tombstones) {
  ObjectOptions options;
  options.collectAt = tombstones;
  options.maxDelta = 20;  // snapshots have several pages
  return options;
}

void createAndErase(ObjectStage& stage, const std::string& key) {
  stage.makeDone(stage.create(0, key, "value"));
  stage.makeDone(stage.erase(0, key, 1));
}

// Runs one collection in a stage that collects at one tombstone.
void collectOnce(ObjectStage& stage) {
  uint64_t before = stage[0].generation();
  if (stage[0].tombstones().stored == 0) createAndErase(stage, "filler" + std::to_string(before));
  for (int i = 0; i < 20'000 && stage[0].generation() == before; i++) stage.step();
  cr_assert_eq(stage[0].generation(), before + 1);
  stage.run(Time(50));
}

// Stops a site, and lets the others forget it, as membership does after three days.
void forgetSite(ObjectStage& stage, size_t site) {
  stage.sites[site]->isDown = true;
  stage.counting.erase(nodeId(site));
  stage.tellMembers();
  stage.settle();
}

void bringBack(ObjectStage& stage, size_t site) {
  stage.heal();
  stage.start(site);
  stage.counting.insert(nodeId(site));
  stage.tellMembers();
  stage.settle();
  stage.run(Time(10'000));
  cr_assert(stage.allAgree());
}

bool isOnNoDisk(const ObjectStage& stage, const std::string& key) {
  return std::none_of(stage.sites.begin(), stage.sites.end(),
                      [&](const auto& site) { return site->disk.contains(key); });
}

}  // namespace

Test(object_collection, starts_at_the_threshold_and_deletes_only_tombstones) {
  ObjectStage stage(3, 1, collectingAt(3));
  stage.makeDone(stage.create(1, "live", "value"));
  for (const char* key : {"a", "b"}) createAndErase(stage, key);
  stage.run(Time(10'000));
  cr_expect_eq(stage[2].tombstones().stored, 2);
  createAndErase(stage, "c");
  stage.run(Time(10'000));
  for (size_t i = 0; i < 3; i++) {
    cr_expect_eq(stage[i].tombstones().stored, 0);
    cr_expect_eq(stage[i].tombstones().collected, 3);
    cr_expect_eq(stage.sites[i]->disk.size(), 3, "live, voters and collected");
    stage.start(i);
    cr_expect_eq(stage[i].generation(), 1);
  }
  cr_expect(stage.allShow("live", "1=value") && stage.allAgree());
  cr_expect(stage.end(stage.erase(0, cluster::collectedKey, 1)).verdict == EditVerdict::refused);
}

Test(object_collection, a_collected_key_can_be_used_again) {
  ObjectStage stage(3, 1, collectingAt(1));
  createAndErase(stage, "a");
  cr_expect(stage.end(stage.edit(0, "a", 0, "again")).verdict == EditVerdict::conflict);
  collectOnce(stage);
  stage.allowReuse("a");
  cr_expect(stage.end(stage.edit(1, "a", 1, "stale")).verdict == EditVerdict::conflict);
  stage.makeDone(stage.edit(1, "a", 0, "again"));
  stage.run(Time(50));
  cr_expect(stage.allShow("a", "1=again"));
}

Test(object_collection, deletes_the_promises_of_failed_edits) {
  ObjectStage stage(3, 1, collectingAt(1));
  cr_expect(stage.end(stage.erase(0, "missing", 1)).verdict == EditVerdict::conflict);
  cr_expect_not(isOnNoDisk(stage, "missing"));
  collectOnce(stage);
  cr_expect(isOnNoDisk(stage, "missing"));
}

Test(object_collection, a_full_cluster_names_the_blocking_node_and_recovers_without_it) {
  ObjectOptions options;
  options.maxObjects = 4;  // with the voters
  ObjectStage stage(3, 1, options);
  stage.sites[2]->isDown = true;
  stage.tellMembers();
  for (const char* key : {"a", "b", "c"}) createAndErase(stage, key);
  stage.run(Time(10'000));
  EditResult refusal = stage.end(stage.create(1, "d", "value"));
  cr_expect(refusal.verdict == EditVerdict::refused);
  cr_expect(refusal.silent == std::vector{nodeId(2)});
  stage.remove(2);
  stage.tellMembers();
  stage.run(Time(10'000));
  stage.makeDone(stage.create(1, "d", "value"));
}

Test(object_collection, waits_for_a_member_that_does_not_respond) {
  ObjectStage stage(3, 1, collectingAt(1));
  stage.cutOff(2);
  createAndErase(stage, "a");
  stage.run(Time(20'000));
  cr_expect_eq(stage[0].generation(), 0);
  stage.heal();
  collectOnce(stage);
}

Test(object_collection, a_member_that_missed_the_erasure_does_not_bring_the_object_back) {
  for (int missed : {1, 2, 3}) {
    ObjectStage stage(3, 1, collectingAt(1));
    for (const char* key : {"edited", "erased", "reused", "unchanged"})
      stage.makeDone(stage.create(2, key, "old"));
    stage.makeDone(stage.edit(2, "reused", 1, "old"));
    forgetSite(stage, 2);
    stage.makeDone(stage.edit(0, "edited", 1, "new"));
    stage.makeDone(stage.erase(0, "erased", 1));
    stage.makeDone(stage.erase(0, "reused", 2));
    for (int i = 0; i < missed; i++) collectOnce(stage);
    stage.allowReuse("reused");
    stage.makeDone(stage.create(0, "reused", "new"));
    bringBack(stage, 2);
    cr_expect(isOnNoDisk(stage, "erased"));
    cr_expect_eq(stage.sites[2]->seen["erased"], 2, "the listener is notified of the erasure");
    cr_expect(stage.allShow("edited", "2=new") && stage.allShow("unchanged", "1=old"));
    cr_expect(stage.allShow("reused", "1=new"));
  }
}

Test(object_collection, an_object_created_without_a_quorum_survives_unless_it_was_erased) {
  ObjectStage stage(3, 1, collectingAt(1));
  collectOnce(stage);
  // Site 2 cannot tell that the others receive its first object, but not its second one.
  stage.passes = [](const ObjectStage::Letter& letter) { return letter.to != 2; };
  stage.makeDone(stage.create(2, "received", "value"));
  stage.run(Time(50));
  stage.cutOff(2);
  stage.start(2);
  stage.makeDone(stage.create(2, "unknown", "value"));
  forgetSite(stage, 2);
  stage.makeDone(stage.erase(0, "received", 1));
  for (int i = 0; i < 3; i++) collectOnce(stage);
  bringBack(stage, 2);
  cr_expect(isOnNoDisk(stage, "received"));
  cr_expect(stage.allShow("unknown", "1=value"));
}

Test(object_collection, a_snapshot_of_a_member_that_lacks_an_object_does_not_delete_it) {
  ObjectStage stage(5, 1, collectingAt(1));
  // Site 3 takes part in the collections, but never receives the object.
  const auto hidesObject = [](const ObjectStage::Letter& letter) {
    return letter.to != 3 || !letter.message.SerializeAsString().contains("precious");
  };
  stage.passes = hidesObject;
  stage.makeDone(stage.create(0, "precious", "value"));
  stage.run(Time(50));
  forgetSite(stage, 4);
  for (int i = 0; i < 2; i++) collectOnce(stage);
  cr_assert(stage[3].generation() == 2 && !stage[3].find("precious"));

  stage.passes = [&](const ObjectStage::Letter& letter) {
    return hidesObject(letter) && (letter.to != 4 || letter.from == 3);
  };
  stage.start(4);
  stage.counting.insert(nodeId(4));
  stage.tellMembers();
  stage.run(Time(20'000));
  cr_expect_eq(stage.shown(4, "precious"), "1=value");

  stage.heal();
  stage.run(Time(20'000));
  cr_expect(stage[4].generation() == 2 && stage.allAgree() && stage.allShow("precious", "1=value"));
}

Test(object_collection, delayed_messages_do_not_bring_an_object_back) {
  ObjectStage stage(3, 1, collectingAt(1));
  std::vector<ObjectStage::Letter> recorded;
  stage.passes = [&](const ObjectStage::Letter& letter) {
    recorded.push_back(letter);
    return true;
  };
  createAndErase(stage, "a");
  collectOnce(stage);
  stage.heal();
  for (const ObjectStage::Letter& letter : recorded) {
    stage[letter.to].receive(stage.now, nodeId(letter.from), letter.message);
    stage.run(Time(20));
    cr_assert(isOnNoDisk(stage, "a"));
  }
}

Test(object_collection, a_create_in_progress_is_not_retried_after_its_object_was_collected) {
  ObjectOptions options = collectingAt(1);
  options.answerWithin = Time(30'000);
  ObjectStage stage(3, 1, options);
  // Site 2 never learns that its create was accepted.
  stage.passes = [](const ObjectStage::Letter& letter) {
    return letter.to != 2 || !letter.message.has_object_answer();
  };
  ObjectStage::Result create = stage.create(2, "a", "value");
  stage.run(Time(50));
  stage.makeDone(stage.erase(0, "a", 1));
  collectOnce(stage);
  stage.heal();
  cr_expect(stage.end(create).verdict == EditVerdict::unknown);
  stage.run(Time(10'000));
  cr_expect(isOnNoDisk(stage, "a"));
}

Test(object_collection, completes_after_the_collector_crashes_and_a_disk_was_full) {
  ObjectStage stage(3, 1, collectingAt(1));
  createAndErase(stage, "a");
  stage.run(Time(50));
  stage.passes = [](const ObjectStage::Letter& letter) {
    return letter.message.object_generation() == 0;
  };
  collectOnce(stage);
  stage.sites[0]->isDown = stage.sites[2]->isDiskFull = true;
  stage.heal();
  stage.tellMembers();
  stage.run(Time(5'000));
  cr_expect(stage[2].generation() == 0 && stage[2].tombstones().stored == 1);
  stage.sites[2]->isDiskFull = false;
  stage.run(Time(20'000));
  cr_expect(isOnNoDisk(stage, "a"));
  bringBack(stage, 0);
}

Test(object_collection, a_new_member_copies_a_snapshot) {
  ObjectStage stage(1, 1, collectingAt(1));
  for (int i = 0; i < 20; i++) stage.makeDone(stage.create(0, std::to_string(i), "secret", true));
  for (int i = 0; i < 2; i++) collectOnce(stage);
  stage.add(1);
  stage.settle();
  cr_expect(stage.allAgree() && stage[1].generation() == 2);
  cr_expect(stage[1].find("19")->confidential);
}
