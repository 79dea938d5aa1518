// Which volumes may be moved as long as nobody has used them.

#include "workloads/volumes/volume_move.h"

#include <criterion/criterion.h>

#include <memory>
#include <string>

#include "test/cluster_house.h"

using volumes::movableContent;
using namespace test;

namespace {

std::string inspected(const std::string& more, const std::string& driver = "local") {
  return R"({"Name":"v","Driver":")" + driver +
         R"(","Mountpoint":"/var/lib/docker/volumes/v/_data","Scope":"local")" + more + "}";
}

// What a node that asks for this is told.
struct Told {
  int status = 200;
  std::string why;
};
base::Task<Told> askToMove(volumes::VolumeMove& volumes, std::string request) {
  Told told;
  try {
    co_await volumes.move(std::move(request));
  } catch (const base::ApiError& refused) {
    told.status = refused.status();
    told.why = refused.what();
  }
  co_return told;
}

}  // namespace

Test(volume_move, plain_local_volumes_may_be_moved) {
  for (const char* more : {"", R"(,"Labels":null,"Options":null)", R"(,"Labels":{},"Options":{})",
                           R"(,"Labels":{"a":"b"})"})
    cr_expect_eq(movableContent(inspected(more)).value_or("-"), "/var/lib/docker/volumes/v/_data",
                 "%s", more);
}

Test(volume_move, what_is_bound_to_its_node_may_not) {
  const std::string others[] = {
      inspected(R"(,"Options":{"type":"nfs"})"),
      inspected(R"(,"Labels":{"io.drover.node":"db-1"})"),
      inspected("", "rexray"),
      R"({"Name":"v","Driver":"local"})",
      "[]",
      "",
  };
  for (const std::string& each : others)
    cr_expect_not(movableContent(each).has_value(), "%s", each.c_str());
}

Test(volume_move, what_makes_no_sense_is_refused) {
  Hosts hosts(1);
  for (const char* request : {"", "[]", "{}", R"({"name":"v"})", R"({"name":"v","to":"x"})"}) {
    Told told = hosts.stage.run(askToMove(hosts.one().droverd->volumes.moves, request));
    cr_expect_eq(told.status, 400, "%s: %d", request, told.status);
  }
}

// Else the engine, when it comes to make the container, would make the volume a second time.
Test(volume_move, a_volume_goes_to_no_other_node_while_a_container_is_made_with_it) {
  Hosts hosts(2);
  TempDir content;
  hosts.one().engine.first = [&](const std::string& asked) {
    return asked == "GET /volumes/v"
               ? answerOf(R"({"Name":"v","Driver":"local","Mountpoint":")" + (content / "") + "\"}")
               : std::string();
  };
  volumes::VolumeMove& volumes = hosts.one().droverd->volumes.moves;
  const std::string request = R"({"name":"v","to":")" + hosts.two().id() + "\"}";
  std::unique_ptr<volumes::VolumeMove::Use> use = volumes.use({"v", "w"});
  std::unique_ptr<volumes::VolumeMove::Use> another = volumes.use({"v"});
  use.reset();
  Told told = hosts.stage.run(askToMove(volumes, request));
  cr_expect(told.status == 409 && told.why.find("is being created") != std::string::npos, "%s",
            told.why.c_str());
  another.reset();

  // And the other way round: none is begun with a volume that is on its way.
  bool wasUsable = true;
  hosts.two().engine.first = [&](const std::string& asked) {
    if (asked == "POST /volumes/create") wasUsable = volumes.use({"w", "v"}) != nullptr;
    return std::string();
  };
  hosts.one().engine.volumes = {"v"};
  told = hosts.stage.run(askToMove(volumes, request));
  cr_expect_eq(told.status, 200, "%s", told.why.c_str());
  cr_expect(!wasUsable && volumes.use({"v"}));
}
