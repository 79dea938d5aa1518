// The typed store, on whole clusters.

#include "cluster/catalog/object_store.h"

#include <criterion/criterion.h>

#include <string>
#include <vector>

#include "base/status.h"
#include "test/cluster_house.h"

using namespace test;

namespace {

constexpr auto noteKind = catalog::textKind("note/");

catalog::ObjectStore& storeOf(Host& host) {
  return host.droverd->context.store;
}

base::Task<> appendTo(Host& host, char letter) {
  auto append = [letter](std::optional<std::string>& note) {
    note = note.value_or("") + letter;
    return true;
  };
  return storeOf(host).update(noteKind, "one", append);
}

}  // namespace

Test(object_store, shows_each_write_on_every_node_when_it_returns) {
  Hosts hosts(3);
  std::vector<std::string> seen;
  storeOf(hosts.three()).watch(noteKind, [&](const std::string& id, const auto& note) {
    seen.push_back(id + "=" + note.value_or("erased"));
  });
  hosts.stage.run(storeOf(hosts.one()).create(noteKind, "one", std::string("a")));
  cr_expect(storeOf(hosts.three()).get(noteKind, "one") == "a");
  hosts.stage.run(appendTo(hosts.two(), 'b'));
  cr_expect_eq(storeOf(hosts.three()).list(noteKind).at("one"), "ab");
  for (int time = 0; time < 2; time++) hosts.stage.run(storeOf(hosts.one()).erase(noteKind, "one"));
  cr_expect(storeOf(hosts.three()).list(noteKind).empty());
  cr_expect(seen == (std::vector<std::string>{"one=a", "one=ab", "one=erased"}));
}

Test(object_store, loses_no_update_in_a_conflict) {
  Hosts hosts(3);
  for (size_t i = 0; i < 3; i++) hosts.stage.start(appendTo(*hosts.hosts[i], "abc"[i]));
  hosts.stage.finish();
  const std::string note = storeOf(hosts.one()).get(noteKind, "one").value_or("");
  cr_expect(std::ranges::is_permutation(note, std::string("abc")), "%s", note.c_str());
}

Test(object_store, names_the_unreachable_nodes) {
  Hosts hosts(3);
  hosts.stage.until([&] { return hosts.one().agent().objectVoters().size() == 3; });
  hosts.two().kill();
  hosts.three().kill();
  const base::Status status = hosts.stage.run(base::statusOf(appendTo(hosts.one(), 'a')));
  cr_expect_eq(status.code(), 503);
  for (const char* part : {"cannot update note one: no quorum (", "host-2", "host-3"})
    cr_expect(status.why().contains(part), "%s", status.why().c_str());
}

Test(object_store, rejects_an_object_above_the_size_limit) {
  Hosts hosts(1);
  const std::string large(size_t{2} << 20, 'x');
  base::Task<> create = storeOf(hosts.one()).create(noteKind, "one", large);
  cr_expect_eq(hosts.stage.run(base::statusOf(std::move(create))).code(), 400);
  cr_expect_not(storeOf(hosts.one()).get(noteKind, "one"));
}
