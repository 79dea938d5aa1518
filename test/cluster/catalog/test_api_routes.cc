#include "cluster/catalog/api_routes.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "clients/api/storage.h"
#include "test/stage.h"

namespace {

using catalog::Target;

struct MoveRoute {
  explicit MoveRoute(Target target, catalog::UnknownMembers unknown = {}) {
    routes.add<api::VolumeMove>(
        {.method = "POST",
         .pattern = "/drover/volumes/{name}/move?dry-run:boolean",
         .action = "volume.move",
         .target = target,
         .help = "",
         .unknownMembers = unknown},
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
      return error.status();
    }
  }

  test::Stage stage;
  catalog::ApiRoutes routes;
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
