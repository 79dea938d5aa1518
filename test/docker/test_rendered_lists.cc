// The same answer is the same object, and no other answer is.

#include "docker/rendered_lists.h"

#include <criterion/criterion.h>

#include <string>

#include "test/docker/times.h"

using docker::ContainerTable;
using docker::ListQuery;
using docker::RenderedList;
using docker::RenderedLists;
using test::minute;
using test::second;
using test::start;

namespace {

// One container that started `age` before `start`, and one that is only created.
struct House {
  ContainerTable cache;
  RenderedLists lists;
  docker::Tick tick = 0;
  int64_t age;

  explicit House(int64_t age) : age(age) { listed("web"); }

  // The engine gives its list once more.
  void listed(const std::string& name) {
    std::string json = R"([{"Id":"aa","Names":["/)" + name +
                       R"("],"Labels":{},"State":"running","Status":"Up )" +
                       docker::humanDuration(age) +
                       R"("},{"Id":"bb","Names":["/job"],"Labels":{},"State":"created",)"
                       R"("Status":"Created"}])";
    ContainerTable::Fresh fresh;
    fresh.tick = ++tick;
    fresh.need.all = true;
    fresh.asked = fresh.answered = start;
    fresh.listed = *docker::parseList(json);
    fresh.times["aa"] = {start - age, start - age, 0, false};
    fresh.times["bb"] = {start - age, 0, 0, false};
    cache.take(std::move(fresh));
  }

  RenderedList at(int64_t now, bool all = true, bool withTimes = false) {
    ListQuery query;
    query.all = all;
    RenderedList list =
        lists.render(cache, all ? "all=1" : "", query, now, {.withTimes = withTimes});
    cr_expect_eq(*list.body, cache.render(query, now, {.withTimes = withTimes}).body);
    return list;
  }
};

}  // namespace

Test(rendered_lists, an_answer_is_made_anew_only_when_words_or_the_cache_change) {
  House house(5 * minute);
  RenderedList first = house.at(start);
  cr_expect_eq(house.at(start + minute - 1).body, first.body);
  RenderedList later = house.at(start + minute);
  cr_expect_neq(later.body, first.body);
  cr_expect_neq(later.tag, first.tag);
  cr_expect_neq(house.at(start).body, later.body, "a clock that was set back");

  RenderedList before = house.at(start);
  house.listed("web");
  cr_expect_eq(house.at(start).body, before.body, "asked for again, and the same");
  house.listed("other");
  RenderedList renamed = house.at(start);
  cr_expect_neq(renamed.body, before.body);
  cr_expect_neq(renamed.tag, before.tag);
  house.cache.clear();
  cr_expect_eq(*house.at(start).body, "[]\n");
}

Test(rendered_lists, lists_without_running_times_stay_the_same) {
  House house(5 * minute);
  house.cache.clear();
  RenderedList empty = house.at(start);
  cr_expect_eq(house.at(start + 10 * 365 * 24 * 60 * minute).body, empty.body);
}

Test(rendered_lists, each_kind_of_list_is_kept_and_the_oldest_given_up) {
  House house(5 * minute);
  RenderedList all = house.at(start), some = house.at(start, false),
               times = house.at(start, true, true);
  cr_expect_neq(all.body, some.body);
  cr_expect_neq(all.body, times.body);
  cr_expect_eq(house.at(start).body, all.body);
  cr_expect_eq(house.at(start, false).body, some.body);
  cr_expect_eq(house.at(start, true, true).body, times.body);
  ListQuery query;
  query.all = true;
  for (std::string other : {"a", "b", "c", "d", "e", "f", "g", "h"})
    house.lists.render(house.cache, other, query, start, {});
  cr_expect_neq(house.at(start).body, all.body);
  cr_expect_eq(house.at(start).tag, all.tag);
}

// What another node is told that has an earlier answer.
Test(rendered_lists, an_answer_is_still_the_same_until_words_or_the_cache_change) {
  House house(5 * minute);
  auto isStill = [&](int64_t now, const std::string& tag, const std::string& query = "all=1",
                     bool withTimes = true) {
    return house.lists.isStill(house.cache, query, now, {.withTimes = withTimes}, tag);
  };
  cr_expect_not(isStill(start, ""), "never given");
  std::string tag = house.at(start, true, true).tag;
  cr_expect(isStill(start, tag));
  cr_expect(isStill(start + minute - 1, tag));
  cr_expect_not(isStill(start + minute, tag), "up 6 minutes");
  cr_expect_not(isStill(start - 1, tag), "a clock that was set back");
  cr_expect_not(isStill(start, tag + "0"));
  cr_expect_not(isStill(start, ""));
  cr_expect_not(isStill(start, tag, "all=1", false));
  cr_expect_not(isStill(start, tag, ""), "another list");

  house.listed("other");
  cr_expect_not(isStill(start, tag));
  std::string renamed = house.at(start, true, true).tag;
  cr_expect_not(isStill(start, tag));
  cr_expect(isStill(start, renamed));
  house.cache.clear();
  cr_expect_not(isStill(start, renamed));
}

Test(rendered_lists, lists_of_equal_content_have_the_same_tag_and_change_apart) {
  House house(5 * minute);
  house.cache.clear();
  std::string all = house.at(start).tag, some = house.at(start, false).tag;
  cr_expect_eq(all, some);
  house.listed("web");
  std::string web = house.at(start).tag;
  cr_expect(house.lists.isStill(house.cache, "all=1", start, {}, web));
  cr_expect_not(house.lists.isStill(house.cache, "", start, {}, some));
}
