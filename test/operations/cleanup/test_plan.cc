#include "operations/cleanup/plan.h"

#include <criterion/criterion.h>

#include <algorithm>
#include <random>

#include "test/node_id.h"
#include "test/seeds.h"

namespace {

constexpr int64_t cleanupHour = 3600, cleanupNow = 1000 * cleanupHour;

cleanup::Usage usageOf(cleanup::Origin origin, int64_t unusedHours, const char* neededBy = "") {
  return {{origin, {"app:1"}, cleanupNow - unusedHours * cleanupHour}, false, neededBy};
}

}  // namespace

Test(cleanup_plan, the_verdicts_for_three_equal_copies) {
  using enum cleanup::Origin;
  using Tags = std::set<std::string>;
  const Tags app{"app:1"}, built{"drover.invalid/shop/web:1"};
  const std::string id = "sha256:" + std::string(64, '1');
  const std::vector<std::string> digest{"app@sha256:" + std::string(64, '2')};
  // The letters stand for keep, remove under pressure, and remove.
  const struct {
    const char *what, *verdicts;
    Tags tags;
    cleanup::Usage usage;
    std::vector<std::string> digests = {};
    cleanup::Mode mode = cleanup::Mode::managed;
    std::vector<std::string> keep = {};
  } cases[] = {
      {"in a registry", "ppp", app, usageOf(pulled, 167), digest},
      {"unused for a week", "rrr", app, usageOf(pulled, 168), digest},
      {"just used", "kkk", app, usageOf(pulled, 0), digest},
      {"a container", "kkk", app, {usageOf(pulled, 200).entry, true}, digest},
      {"needed", "kkr", app, usageOf(pulled, 200, "revision 1"), digest},
      {"in no registry", "krr", app, usageOf(copied, 200)},
      {"containerd's own digest", "krr", app, usageOf(copied, 200), {"app@" + id}},
      {"untagged", "rrr", {}, usageOf(copied, 200)},
      {"just built", "kkk", built, usageOf(user, 0)},
      {"built", "rrr", built, usageOf(user, 2)},
      {"built and needed", "kkp", built, usageOf(user, 2, "revision 1")},
      {"a user's", "kkk", app, usageOf(user, 200), digest},
      {"tagged by a user", "kkk", {"app:1", "mine:1"}, usageOf(pulled, 200), digest},
      {"all", "krr", app, usageOf(user, 200), {}, cleanup::Mode::all},
      {"cleanup_keep", "kkk", app, usageOf(pulled, 200), digest, cleanup::Mode::all, {"a?p"}}};
  for (const auto& each : cases) {
    cleanup::CleanupSettings settings;
    settings.cleanupMode = each.mode;
    settings.cleanupKeep = each.keep;
    cleanup::Inventory all;
    for (const char node : {'a', 'b', 'c'})
      all.insert({"x", {test::node(node), id, "x", each.tags, each.digests}});
    std::string verdicts;
    for (const auto& [content, copy] : all)
      verdicts +=
          "kpr"[static_cast<int>(judge(copy, each.usage, all, settings, cleanupNow).action)];
    std::ranges::sort(verdicts);
    cr_expect_eq(verdicts, each.verdicts, "%s: %s", each.what, verdicts.c_str());
  }
}

Test(cleanup_plan, a_full_node_awaits_copies_only_of_an_image_that_it_could_then_remove) {
  const cleanup::Copy other{test::node('a'), "id", "x", {"drover.invalid/shop/web:1"}};
  cleanup::Copy own = other;
  own.node = test::node('b');
  own.isOnFullDisk = true;
  const cleanup::Inventory all{{"x", own}, {"x", other}};
  const auto awaits = [&](const cleanup::Copy& copy, const cleanup::Usage& usage) {
    return judge(copy, usage, all, {}, cleanupNow).awaitsCopies;
  };
  const cleanup::Usage old = usageOf(cleanup::Origin::copied, 2, "revision 1");
  cr_expect(awaits(own, old));
  cr_expect_not(awaits(other, old));
  cr_expect_not(awaits(own, {old.entry, true, old.neededBy}));
  cr_expect_not(awaits(own, usageOf(cleanup::Origin::copied, 0, "revision 1")));
}

// A view lacks some copies, and has some that are gone. All nodes confirm the copies that they rely
// on before any of them removes its own.
Test(cleanup_plan, a_needed_image_keeps_two_copies_while_all_nodes_clean_up_at_once) {
  const cleanup::Usage usage = usageOf(cleanup::Origin::copied, 200, "revision 1");
  for (unsigned seed = 0; seed < test::seedCount(300); seed++) {
    std::mt19937 random(seed);
    const std::string content = std::to_string(seed);
    std::vector<cleanup::Copy> known;
    std::set<cluster::NodeId> holders;
    for (const char node : {'a', 'b', 'c', 'd', 'e', 'f'}) {
      known.push_back({test::node(node), std::string(1, node), content, {"app:1"}});
      if (node < 'c' || random() % 4 > 0) holders.insert(test::node(node));
    }
    for (int round = 0; round < 6; round++) {
      const std::set<cluster::NodeId> before = holders;
      const auto exists = [&](const cleanup::Copy& each) { return before.contains(each.node); };
      for (const cleanup::Copy& copy : known) {
        cleanup::Inventory view;
        for (const cleanup::Copy& each : known) {
          if (round < 5 ? random() % 3 > 0 : exists(each)) view.emplace(content, each);
        }
        const cleanup::Verdict verdict = judge(copy, usage, view, {}, cleanupNow);
        if (verdict.action != cleanup::Verdict::Action::keep &&
            std::ranges::all_of(verdict.reliesOn, exists))
          holders.erase(copy.node);
      }
      cr_assert_geq(holders.size(), 2u, "seed %u, round %d", seed, round);
    }
    cr_expect_eq(holders.size(), 2u, "seed %u: the last round has exact views", seed);
  }
}

Test(cleanup_copies, a_copy_counts_once_for_each_node_and_only_with_all_tags) {
  const cleanup::Copy a{test::node('a'), "1", "x", {"app:1"}}, b{test::node('b'), "2", "x", a.tags};
  const cleanup::Inventory twice{{"x", a}, {"x", a}, {"x", b}, {"x", b}};
  cr_expect_eq(earlierCopies(twice, a).size() + earlierCopies(twice, b).size(), 1u);
  for (cleanup::Copy each : {a, b}) {
    each.tags.insert("app:2");
    cr_expect(earlierCopies(twice, each).empty());
  }
}

Test(cleanup_copies, a_copy_without_the_digest_does_not_replace_one_that_has_it) {
  const cleanup::Copy a{test::node('a'), "sha256:1", "x"}, b{test::node('b'), "sha256:2", "x"};
  const cleanup::Inventory all{{"x", a}, {"x", b}};
  cr_expect_eq(earlierCopies(all, a).size() + earlierCopies(all, b).size(), 1u);
  for (cleanup::Copy each : {a, b}) {
    for (const std::string& digest : {each.id, std::string("sha256:9")}) {
      each.digests = {"app@" + digest};
      cr_expect(earlierCopies(all, each).empty());
    }
  }

  // The containerd store lists the ID of a tagged image as its digest.
  const auto replaceable = [&](bool isPinned) {
    const cleanup::Copy c{a.node, a.id, "x", {"app:1"}, {"app@" + a.id}, isPinned},
        d{b.node, b.id, "x", {"app:1"}, {"app@" + b.id}, isPinned};
    const cleanup::Inventory tagged{{"x", c}, {"x", d}};
    return earlierCopies(tagged, c).size() + earlierCopies(tagged, d).size();
  };
  cr_expect(replaceable(false) == 1 && replaceable(true) == 0);
}

Test(cleanup_ledger, what_cannot_be_read_counts_as_a_users_image) {
  using enum cleanup::Origin;
  const cleanup::Ledger ledger{{"a", {pulled, {"app:1"}, 5, true}}, {"b", {copied, {}, 6}}};
  const std::string file = cleanup::encodeLedger(ledger);
  cr_expect(cleanup::decodeLedger(file) == ledger);
  cr_expect(cleanup::decodeLedger(file.substr(0, file.size() / 2)).empty());
  const cleanup::Ledger odd = cleanup::decodeLedger(
      R"({"Images":[7,{"ID":"a","Origin":"pulled"},{"ID":"b","Origin":"new","LastUsed":1}]})");
  cr_expect(odd.size() == 1 && odd.at("b").origin == user);
}
