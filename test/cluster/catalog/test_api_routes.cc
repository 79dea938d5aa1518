#include "cluster/catalog/api_routes.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "clients/api/storage.h"
#include "test/runtime_stage.h"
#include "test/stage.h"

namespace {

using catalog::Target;

struct MoveRoute {
  explicit MoveRoute(Target target, catalog::UnknownMembers unknown = {},
                     uint32_t wireVersion = 0) {
    routes.add<api::VolumeMove>(
        {.method = "POST",
         .pattern = "/drover/volumes/{name}/move?dry-run:boolean",
         .action = "volume.move",
         .target = target,
         .help = "",
         .unknownMembers = unknown,
         .wireVersion = wireVersion},
        [this](const catalog::ApiRequest& request, const api::VolumeMove& body) {
          nodes.push_back(body.node);
          warnings = request.warnings;
          return api::Empty();
        });
  }
  int statusOf(catalog::Role role, std::string volume, std::string body = R"({"node":"h2"})") {
    const catalog::ApiRequest request{{.role = role}, std::move(volume), {}, std::move(body)};
    try {
      stage.run(routes.all().front().handler(request));
      return 200;
    } catch (const base::ApiError& error) {
      refusal = error.what();
      return error.status();
    }
  }

  test::Stage stage;
  test::TwoNodes members;
  catalog::ApiRoutes routes{members};
  std::string refusal;
  std::vector<std::string> nodes, warnings;
};

base::Task<> protectSecrets(std::string name) {
  if (name == "secrets") throw base::ApiError(403, "it is protected");
  co_return;
}

}  // namespace

Test(api_routes, a_route_without_a_target_cannot_be_added) {
  cr_expect_throw(MoveRoute{Target::undeclared}, std::logic_error);
}

Test(api_routes, a_protected_target_does_not_reach_the_handler) {
  MoveRoute route(Target::volume);
  cr_expect_eq(route.statusOf(catalog::Role::member, "data"), 403, "there is no check yet");
  route.routes.guard(Target::volume, protectSecrets);
  cr_expect_eq(route.statusOf(catalog::Role::member, "secrets"), 403);
  cr_expect(route.nodes.empty());
  cr_expect_eq(route.statusOf(catalog::Role::member, "data"), 200);
  cr_expect_eq(route.statusOf(catalog::Role::admin, "secrets"), 200);
  cr_expect(route.nodes == std::vector<std::string>(2, "h2"));
}

Test(api_routes, an_unknown_member_is_refused_unless_the_route_reports_it) {
  const std::string misspelled = R"({"Nod":"h2"})";
  cr_expect_eq(MoveRoute(Target::none).statusOf(catalog::Role::admin, "a", misspelled), 400);
  MoveRoute lenient(Target::none, catalog::UnknownMembers::reported);
  cr_expect_eq(lenient.statusOf(catalog::Role::admin, "a", misspelled), 200);
  cr_expect_eq(lenient.warnings.size(), 1);
}

Test(api_routes, a_route_is_refused_while_a_node_lacks_its_version) {
  MoveRoute route(Target::none, {}, cluster::wireVersion);
  route.members.otherVersion = cluster::wireOldestPeer;
  cr_expect_eq(route.statusOf(catalog::Role::admin, "a"), 409);
  cr_expect(
      route.refusal ==
      "this request needs a newer release of drover on two; run \"docker drover node upgrade\"");
  route.members.isOtherUp = false;
  cr_expect_eq(route.statusOf(catalog::Role::admin, "a"), 409);
  cr_expect(route.refusal.contains("two (down); start or remove"));
  cr_expect(route.nodes.empty());
  route.members.otherVersion = cluster::wireVersion;
  cr_expect_eq(route.statusOf(catalog::Role::admin, "a"), 200);
}

Test(api_routes, other_routes_work_with_the_previous_release) {
  for (const uint32_t version : {0U, cluster::wireOldestPeer}) {
    MoveRoute route(Target::none, {}, version);
    route.members.otherVersion = cluster::wireOldestPeer;
    cr_expect_eq(route.statusOf(catalog::Role::admin, "a"), 200);
  }
}
