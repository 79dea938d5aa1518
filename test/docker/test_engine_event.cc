// Which events of an engine may change what it holds beside containers.

#include "docker/engine_event.h"

#include <criterion/criterion.h>

#include <string>

using namespace docker;

Test(engine_event, tells_the_kind_that_may_have_changed) {
  const struct {
    const char* type;
    const char* action;
    std::optional<ObjectKind> expected;
  } cases[] = {
      {"network", "create", ObjectKind::network},
      {"network", "destroy", ObjectKind::network},
      {"network", "connect", {}},
      {"network", "disconnect", {}},
      {"volume", "create", ObjectKind::volume},
      {"volume", "destroy", ObjectKind::volume},
      {"volume", "mount", {}},
      {"volume", "unmount", {}},
      {"image", "pull", ObjectKind::image},
      {"image", "tag", ObjectKind::image},
      {"image", "untag", ObjectKind::image},
      {"image", "delete", ObjectKind::image},
      {"image", "load", ObjectKind::image},
      {"image", "save", {}},
      {"image", "push", {}},
      {"container", "commit", ObjectKind::image},
      {"container", "start", {}},
      {"daemon", "reload", {}},
      {"image", "something new", ObjectKind::image},
  };
  for (const auto& each : cases) {
    std::string event = std::string("{\"Type\":\"") + each.type + "\",\"Action\":\"" + each.action +
                        "\",\"Actor\":{\"ID\":\"1\"}}";
    cr_expect(objectChange(readEventHead(event)) == each.expected, "%s", event.c_str());
  }
  for (const char* wrong : {"", "[]", "{", "{\"Type\":5,\"Action\":\"create\"}"})
    cr_expect_not(objectChange(readEventHead(wrong)).has_value(), "%s", wrong);
}

Test(engine_event, other_nodes_wait_for_names_and_for_who_serves) {
  for (const char* action : {"create", "rename", "start", "die", "health_status: healthy"})
    cr_expect(
        isUrgent(readEventHead(std::string(R"({"Type":"container","Action":")") + action + "\"}")),
        "%s", action);
  for (const char* other : {R"({"Type":"container","Action":"exec_die"})", "", "{",
                            R"({"Type":"volume","Action":"create"})"})
    cr_expect_not(isUrgent(readEventHead(other)), "%s", other);
}

Test(engine_event, a_container_that_is_gone) {
  auto event = [](const std::string& type, const std::string& action, const std::string& actor) {
    return R"({"Type":")" + type + R"(","Action":")" + action + R"(","Actor":)" + actor + "}";
  };
  cr_expect_eq(removedContainer(readEventHead(event("container", "destroy", R"({"ID":"abc"})")))
                   .value_or(""),
               "abc");
  cr_expect_eq(
      removedVolume(readEventHead(event("volume", "destroy", R"({"ID":"data"})"))).value_or(""),
      "data");
  cr_expect_not(
      removedVolume(readEventHead(event("container", "destroy", R"({"ID":"abc"})"))).has_value());
  for (const std::string& other :
       {event("container", "die", R"({"ID":"abc"})"), event("volume", "destroy", R"({"ID":"abc"})"),
        event("container", "destroy", "{}"), event("container", "destroy", R"({"ID":""})"),
        event("container", "destroy", "5"), std::string("{"), std::string()})
    cr_expect_not(removedContainer(readEventHead(other)).has_value(), "%s", other.c_str());
}

Test(engine_event, a_reload_of_the_engine_s_configuration) {
  cr_expect(isReload(
      readEventHead("{\"Type\":\"daemon\",\"Action\":\"reload\",\"Actor\":{\"ID\":\"1\"}}")));
  for (const char* other : {"{\"Type\":\"container\",\"Action\":\"reload\"}", "", "[]", "{",
                            "{\"Type\":\"daemon\",\"Action\":5}"})
    cr_expect_not(isReload(readEventHead(other)), "%s", other);
}

// The events are those of Engine 28 with both image stores.
Test(engine_event, a_tag_is_set_by_a_build_and_by_a_pull) {
  const auto tagOf = [](const std::string& action, const std::string& id, const std::string& name) {
    const std::string json = R"({"Type":"image","Action":")" + action + R"(","Actor":{"ID":")" +
                             id + R"(","Attributes":{"name":")" + name + R"("}}})";
    return givenTag(readEventHead(json), json).value_or("none");
  };
  cr_expect_eq(tagOf("tag", "sha256:36d9", "shop-web"), "shop-web:latest");
  cr_expect_eq(tagOf("tag", "sha256:36d9", "host:5000/web:1"), "host:5000/web:1");
  cr_expect_eq(tagOf("pull", "host:5000/web:1", "host:5000/web"), "host:5000/web:1");
  cr_expect_eq(tagOf("pull", "host:5000/web", "host:5000/web"), "none");
  cr_expect_eq(tagOf("pull", "web:1@sha256:" + std::string(64, 'a'), "web"), "none");
  cr_expect_eq(tagOf("push", "host:5000/web:1", "host:5000/web"), "none");
}
