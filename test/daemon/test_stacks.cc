// The planner and the deployer of stacks. The revisions are stored directly, so that no Compose
// has to run, and their services have no tasks.

#include <criterion/criterion.h>

#include <string>

#include "clients/api/stacks.h"
#include "test/cluster_checks.h"

using namespace test;

namespace {

using RevisionState = apps::Revision::State;

std::string idleService(const std::string& name, const std::string& image) {
  return R"({"Name":")" + name + R"(","Labels":{"com.docker.stack.namespace":"shop"},)" +
         R"("Mode":{"Replicated":{"Replicas":0}},"TaskTemplate":{"ContainerSpec":{"Image":")" +
         image + R"("}}})";
}

struct Shop {
  Hosts hosts{1};
  Host& host = hosts.one();
  apps::Stacks& stacks = host.droverd->apps.stacks;

  // Stores a revision as the planner does, and returns the last one when the deployer has ended.
  const apps::Revision& deploy(std::map<std::string, std::string> specs, bool rollsBack = false) {
    catalog::ObjectStore& store = host.droverd->context.store;
    apps::Content content;
    content.specs.services = std::move(specs);
    apps::Revision revision;
    revision.content = catalog::randomId();
    revision.rollsBackOnFailure = rollsBack;
    for (const auto& each : content.specs.services) revision.changed.push_back(each.first);
    const auto wait = catalog::Wait::allNodes;
    hosts.stage.run(store.create(apps::contentKind, revision.content, content, wait, "shop"));
    apps::Stack stack = stacks.copyOf("shop");
    stack.add(revision);
    if (stack.version() == 1) {
      stack.id = catalog::randomId();
      hosts.stage.run(store.create(apps::stackKind, stack.id, stack, wait, "shop"));
    } else {
      hosts.stage.run(stacks.update(stack.id, [&stack](apps::Stack& stored) {
        stored = stack;
        return true;
      }));
    }
    return awaitRevision(stack.version());
  }
  const apps::Revision& deployWeb(const std::string& image) {
    return deploy({{"shop_web", idleService("shop_web", image)}});
  }
  const apps::Revision& awaitRevision(uint64_t number) {
    hosts.stage.until([&] {
      const apps::Stack* stack = stacks.find("shop");
      return stack && stack->version() >= number && !stack->current().isUnderWay();
    });
    return stacks.get("shop").current();
  }
  base::HttpReply rollBack(const std::string& query = "") {
    return host.ask("POST", "/drover/stacks/shop/rollback?" + query, "{}");
  }
  bool runs(const char* image) { return test::holds(host.get("/services/shop_web"), image); }
};

api::Plan planIn(const base::HttpReply& reply) {
  cr_assert_lt(reply.status, 300, "%s", reply.body.c_str());
  return base::decodeJson<api::Plan>(base::parseJson(reply.body));
}

}  // namespace

Test(deployer, it_creates_updates_and_removes_services) {
  Shop shop;
  const apps::Revision& first = shop.deploy(
      {{"shop_web", idleService("shop_web", "app:1")}, {"shop_db", idleService("shop_db", "db")}});
  cr_assert(first.state == RevisionState::deployed, "%s", first.error.c_str());
  cr_expect(shop.runs("app:1") && shop.stacks.service("shop_db"));

  cr_expect(shop.deployWeb("app:2").state == RevisionState::deployed);
  cr_expect(shop.runs("app:2") && !shop.stacks.service("shop_db"));
}

Test(deployer, a_revision_that_fails_is_reported) {
  Shop shop;
  shop.deployWeb("app:1");
  const apps::Revision& failed = shop.deploy({{"shop_web", idleService("shop_web", "")}});
  cr_expect(failed.state == RevisionState::failed && !failed.error.empty());
  cr_expect(shop.runs("app:1"));
  shop.hosts.stage.until([&] { return holds(shop.host.logged(), "failed to deploy a stack"); });
}

Test(deployer, it_rolls_back_if_the_revision_says_so) {
  Shop shop;
  shop.deployWeb("app:1");
  const apps::Revision& last = shop.deploy(
      {{"shop_web", idleService("shop_web", "app:2")}, {"shop_x", idleService("shop_x", "")}},
      true);
  cr_expect(last.number == 3 && last.rollbackTo == 1 && last.state == RevisionState::deployed);
  cr_expect(shop.runs("app:1"));
}

Test(planner, a_dry_run_shows_the_changes_and_stores_nothing) {
  Shop shop;
  shop.deployWeb("app:1");
  cr_expect_eq(shop.rollBack().status, 409);
  shop.deployWeb("app:2");

  const api::Plan plan = planIn(shop.rollBack("dry-run=1"));
  cr_assert_eq(plan.changes.size(), 1);
  cr_expect(plan.changes[0].name == "shop_web" && plan.changes[0].action == "update");
  cr_expect(plan.version == 2 && plan.revision == 0 && shop.stacks.get("shop").version() == 2);

  cr_expect_eq(planIn(shop.rollBack("version=2")).revision, 3);
  cr_expect(shop.awaitRevision(3).state == RevisionState::deployed && shop.runs("app:1"));
}

Test(planner, it_refuses_a_plan_that_was_made_for_another_revision) {
  Shop shop;
  shop.deployWeb("app:1");
  shop.deployWeb("app:2");
  cr_expect_eq(shop.rollBack("version=1").status, 409);
  cr_expect_eq(shop.stacks.get("shop").version(), 2);
}

Test(planner, only_force_overwrites_a_manual_change) {
  Shop shop;
  shop.deployWeb("app:1");
  shop.deployWeb("app:2");
  const rapidjson::Document service = base::parseJson(shop.host.get("/services/shop_web"));
  const std::string version = std::to_string(base::number(service["Version"], "Index"));
  const base::HttpReply edited = shop.host.ask(
      "POST", "/services/shop_web/update?version=" + version, idleService("shop_web", "hotfix"));
  cr_assert_eq(edited.status, 200, "%s", edited.body.c_str());

  cr_expect_eq(planIn(shop.rollBack("dry-run=1")).drift.size(), 1);
  cr_expect(shop.rollBack().status == 409 && shop.runs("hotfix"));
  cr_expect_eq(planIn(shop.rollBack("force=1")).revision, 3);
  shop.awaitRevision(3);
  cr_expect(shop.runs("app:1"));
}
