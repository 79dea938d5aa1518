// The timeouts between nodes.

#include "cluster/slow_links.h"

#include <criterion/criterion.h>
#include <map>

#include "test/cluster/membership_stage.h"

namespace {

using cluster::Time;

// Acknowledges each ping of the stage after `roundTrip`. Returns the number of failures and
// suspicions that it has reported.
size_t doubtsOverSlowLink(test::MembershipStage& stage, Time roundTrip, Time duration) {
  std::multimap<Time, uint32_t> acks;
  stage.told.clear();
  for (const Time end = stage.now + duration; stage.now < end;) {
    stage.pass(Time(10));
    for (const auto& each : stage.sent(cluster::wire::Message::kPing))
      acks.emplace(stage.now + roundTrip, each.message.ping().sequence());
    stage.forgetSent();
    for (; !acks.empty() && acks.begin()->first <= stage.now; acks.erase(acks.begin())) {
      stage.ack(2, acks.begin()->second);
      const cluster::Member& peer = *stage.membership.find(test::idOf(2));
      if (peer.status != cluster::Status::alive)
        stage.hearStatus(2, 2, cluster::Status::alive, peer.incarnation + 1);
    }
  }
  return stage.toldCount("host-2 suspect") + stage.toldCount("host-2 failed");
}

Time timeUntilFailed(test::MembershipStage& stage) {
  const Time began = stage.now;
  while (stage.statusOf(2) != cluster::Status::failed) stage.pass(Time(10));
  return stage.now - began;
}

}  // namespace

Test(slow_links, a_handshake_gets_more_time_only_in_large_clusters) {
  cr_expect_eq(cluster::handshakeTimeout(1).count(), 1'000);
  cr_expect_eq(cluster::handshakeTimeout(40).count(), 1'000);
  cr_expect_eq(cluster::handshakeTimeout(100).count(), 2'500);
  cr_expect_eq(cluster::handshakeTimeout(10'000).count(), 5'000);
}

Test(slow_links, a_handshake_that_timed_out_gets_twice_the_time_up_to_a_limit) {
  Time timeout(1'000);
  for (const int expected : {2'000, 4'000, 8'000, 10'000, 10'000}) {
    timeout = cluster::connectionTimeout(Time(1'000), Time(0), timeout);
    cr_expect_eq(timeout.count(), expected);
  }
  cr_expect_eq(cluster::connectionTimeout(Time(1'000), Time(0), Time(5)).count(), 1'000);
}

Test(slow_links, a_round_trip_beyond_the_probe_interval_is_measured_and_then_allowed_for) {
  test::MembershipStage stage(2);
  doubtsOverSlowLink(stage, Time(580), Time(5'000));
  cr_expect_eq(stage.toldCount("host-2 failed"), 0);
  cr_expect_eq(doubtsOverSlowLink(stage, Time(580), Time(60'000)), 0);
  // storage/freezer.cc allows seven seconds.
  cr_expect_leq(timeUntilFailed(stage).count(), 4'000);
}

Test(slow_links, late_responses_in_the_past_do_not_delay_failure_detection) {
  test::MembershipStage stage(2);
  doubtsOverSlowLink(stage, Time(500), Time(10'000));
  doubtsOverSlowLink(stage, Time(0), Time(2'000));
  cr_expect_leq(timeUntilFailed(stage).count(), 2'050);
}
