#include "cluster/catalog/retiring_name.h"

#include <criterion/criterion.h>

namespace {

docker::ContainerTable::Plain overlappingReplica(char letter, const std::string& name,
                                                 const char* number = "1") {
  const std::string id(64, letter);
  return {id,
          R"({"Id":")" + id + R"(","Names":["/)" + name +
              R"("],"Labels":{"io.drover.update.order":"start-first",)"
              R"("com.docker.compose.project":"shop","com.docker.compose.service":"web",)"
              R"("com.docker.compose.container-number":")" +
              number + "\"}}",
          true};
}

}  // namespace

Test(retiring_name, it_ends_with_the_containers_own_short_id) {
  const std::string id(64, 'a');
  cr_expect_eq(catalog::retiringName("web", id), "web.retiring.aaaaaaaaaaaa");
  cr_expect(catalog::parseRetiringName("web.retiring.aaaaaaaaaaaa", id) == "web");
  for (const char* name : {"web", ".retiring.aaaaaaaaaaaa", "web.retiring.bbbbbbbbbbbb"})
    cr_expect(!catalog::parseRetiringName(name, id), "%s", name);
}

Test(retiring_name, a_successor_without_a_check_is_held_while_its_predecessor_serves) {
  auto old = overlappingReplica('a', "web.retiring.aaaaaaaaaaaa");
  const auto next = overlappingReplica('b', "web"), other = overlappingReplica('c', "web-2", "2");
  cr_expect(catalog::heldSuccessors({old, next, other}, {}) == std::set{next.id});
  cr_expect(catalog::heldSuccessors({old, next}, {old.id}).empty());
  old.running = false;
  cr_expect(catalog::heldSuccessors({old, next}, {}).empty());
}
