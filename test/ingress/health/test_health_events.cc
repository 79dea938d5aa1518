// Events of containers that nodes check, as their records tell.

#include "ingress/health/health_events.h"

#include <criterion/criterion.h>

#include <string>

#include "base/wall_clock.h"
#include "cluster/catalog/recovery_step.h"
#include "test/node_id.h"

using test::node;

namespace {

struct Told {
  Told() {
    index.follow(feed);
    events.follow(feed);
    feed.entered({});
  }

  // `age`: seconds before now that it was created.
  void say(const std::string& id, const std::string& health, int64_t age = 0,
           const std::string& label = "io.drover.health.tcp") {
    int64_t created = base::unixTime() - age;
    std::string entry = "{\"Id\":\"" + id + "\",\"Names\":[\"/" + id +
                        "\"],\"Created\":" + std::to_string(created) +
                        ",\"State\":\"running\",\"Labels\":{\"" + label + "\":\"80\"}}";
    feed.recordChanged(node('a'), "container/" + id,
                       {catalog::containerRecord(entry, {}, health), ++version});
  }
  std::string all() const {
    std::string text;
    for (const health::HealthEvents::Change& each : events.changes())
      text += each.container.first + ":" + each.action.substr(each.action.find(' ') + 1) + " ";
    return text;
  }

  catalog::RecordFeed feed;
  catalog::ContainerIndex index;
  health::HealthEvents events{index};
  uint64_t version = 0;
};

}  // namespace

Test(health_events, tell_of_each_verdict_once) {
  Told told;
  for (const char* health :
       {"", "starting", "healthy", "healthy", "unhealthy", "stopping", "healthy"})
    told.say("web", health);
  cr_expect_eq(told.all(), "web:healthy web:unhealthy web:healthy ");
}

Test(health_events, a_new_container_may_be_healthy_when_it_is_heard_of) {
  Told told;
  told.say("new", "healthy");
  told.say("old", "healthy", 3'600);
  told.say("old", "unhealthy", 3'600);
  told.say("docker", "healthy", 0, "other");
  cr_expect_eq(told.all(), "new:healthy old:unhealthy ");
}

Test(health_events, tell_of_a_recovery_with_its_reason) {
  Told told;
  told.say("web", "unhealthy", 0, "other");
  for (const std::string& record :
       {encode(catalog::RecoveryStep{"web", "restart", "it is unhealthy", 5}),
        encode(catalog::RecoveryStep{"gone", "restart", "", 6}),
        std::string(R"({"Container":"web","Action":7})"), std::string("[")})
    told.feed.recordChanged(node('b'), "recovery/1", {record, ++told.version});
  cr_assert_eq(told.all(), "web:restart ");
  cr_expect_eq(told.events.changes().front().reason, "it is unhealthy");
}
