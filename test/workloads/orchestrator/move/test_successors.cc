// A container that took the place of another one is found by that one's id.

#include "workloads/orchestrator/move/successors.h"

#include <criterion/criterion.h>

#include <string>

#include "test/runtime_stage.h"

using namespace test;

namespace {

std::string fullId(char letter) {
  return std::string(64, letter);
}

struct Replaced : RuntimeStage {
  catalog::ContainerIndex index;
  orchestrator::Successors successors{{runtime, store, index}};

  void replace(const std::string& old, const std::string& by) {
    objects.all["replaced/" + old].value = by;
  }
};

}  // namespace

Test(successors, are_found_by_an_id_or_a_short_one) {
  Replaced replaced;
  replaced.index.expect(test::node('a'), fullId('c'), "web");
  replaced.replace(fullId('a'), fullId('c'));
  cr_expect(replaced.successors.find(fullId('a')) == fullId('c'));
  cr_expect(replaced.successors.find(fullId('a').substr(0, 12)) == fullId('c'));
  for (const std::string& other :
       {std::string("web"), fullId('a').substr(0, 5), fullId('b'), fullId('c'), std::string()})
    cr_expect_not(replaced.successors.find(other), "%s", other.c_str());
}

Test(successors, are_found_after_several_moves_and_not_when_they_are_gone) {
  Replaced replaced;
  replaced.replace(fullId('a'), fullId('b'));
  replaced.replace(fullId('b').substr(0, 12), fullId('c'));
  cr_expect_not(replaced.successors.find(fullId('a')));
  replaced.index.expect(test::node('b'), fullId('c'), "web");
  cr_expect(replaced.successors.find(fullId('a')) == fullId('c'));
  replaced.replace(fullId('c'), fullId('a'));
  replaced.index.clear();
  cr_expect_not(replaced.successors.find(fullId('a')), "they replace each other");
}
