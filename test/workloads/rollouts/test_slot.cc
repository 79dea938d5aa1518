#include "workloads/rollouts/slot.h"

#include <criterion/criterion.h>

Test(slot, a_stop_or_removal_is_deferred_only_while_compose_replaces_the_container) {
  using enum rollouts::Effect;
  using rollouts::Request;
  using Member = rollouts::SlotMember;
  const std::string id(64, 'a'), name = "aaaaaaaaaaaa_web";
  const Member old{id, "web", "running"}, next{"b", name, "created", 100, true};
  const Member retiring{"c", "web.retiring.c", "running", 0, true, "web"};
  const struct {
    const char* what;
    rollouts::Slot slot;
    int64_t now;
    rollouts::Effect ofStop, ofRemoval;
  } cases[] = {
      {"up", {old, next}, 130, deferred, deferred},
      {"a late stop", {old, next}, 131, none, deferred},
      {"an interrupted up", {old, next}, 1000, none, none},
      {"nothing serves", {{id, "web", "exited"}, next}, 100, none, none},
      {"up after a failed one", {retiring, old, next}, 100, none, none},
      {"stop or rm", {retiring, old}, 100, endsSlot, none},
      {"down", {{"c", "web.retiring.c", "exited", 0, true, "web"}, old}, 100, endsSlot, endsSlot},
      {"no label", {old, {"b", name, "created", 100}}, 100, endsSlot, endsSlot},
      {"it has started", {old, {"b", name, "exited", 100, true}}, 100, endsSlot, endsSlot},
      {"it is retiring", {{id, "x", "running", 0, true, "web"}, next}, 100, none, none}};
  for (const auto& each : cases) {
    cr_expect(effectOf(Request::stop, each.slot, id, each.now) == each.ofStop, "%s", each.what);
    cr_expect(effectOf(Request::remove, each.slot, id, each.now) == each.ofRemoval, "%s",
              each.what);
  }
}

Test(slot, the_successor_is_a_replica_that_is_not_retiring) {
  const rollouts::Slot slot = rollouts::readSlot(R"([
      {"Id":"aaaaaaaaaaaaa","Names":["/web.retiring.aaaaaaaaaaaa"],"State":"running","Created":9,
       "Labels":{"com.docker.compose.container-number":"1"}},
      {"Id":"b","Names":["/web"],"State":"running","Created":2,
       "Labels":{"com.docker.compose.container-number":"1","io.drover.update.order":"start-first"}},
      {"Id":"c","Names":["/b_web"],"State":"created","Created":3,
       "Labels":{"com.docker.compose.container-number":"1"}},
      {"Id":"d","Names":["/web-run"],"State":"running","Created":4,
       "Labels":{"com.docker.compose.container-number":"1","com.docker.compose.oneoff":"True"}}])");
  cr_assert_eq(slot.size(), 3u);
  cr_expect(slot[0].formerName == "web" && slot[1].startsFirst && !slot[2].startsFirst);
  cr_expect_eq(rollouts::successorIn(slot), &slot[1]);
}
