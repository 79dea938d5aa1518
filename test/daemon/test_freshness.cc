// Lists of containers that did not change are asked for by datagram, and are as fresh as if they
// were asked for over HTTP.

#include "cluster/freshness.h"

#include <criterion/criterion.h>

#include <string>

#include "test/cluster_house.h"
#include "test/faults/virtual_time.h"
#include "test/texts.h"

using namespace test;

namespace {

const std::string all = "/containers/json?all=1";

// How many lists of containers this droverd has answered over HTTP.
double answered(Host& host) {
  std::string text = host.droverd->metrics.render();
  double sum = 0;
  for (size_t at = 0, end; (end = text.find('\n', at)) != std::string::npos; at = end + 1) {
    std::string line = text.substr(at, end - at);
    if (line.starts_with("drover_http_requests_total") && holds(line, "\"/containers/json\""))
      sum += std::stod(line.substr(line.rfind(' ')));
  }
  return sum;
}

// Two nodes; the first has the second's list.
struct Watched {
  Watched() {
    two.engine.images = {"app"};
    two.engine.run("web");
    hosts.knows(one, "web");
    cr_assert(holds(one.get(all), "/web"));
  }

  // Until the second says yes. What an event was about is asked for anew for a while.
  void settle() {
    uint64_t yes = counts.yes;
    hosts.stage.until([&] {
      hosts.stage.run(base::sleepFor(hosts.stage.loop, milliseconds(50)));
      cr_assert(holds(one.get(all), "/web"));
      return counts.yes > yes;
    });
  }
  void create(const std::string& name) {
    base::HttpReply reply = two.ask("POST", "/containers/create?name=" + name,
                                    R"({"Image":"app","Labels":{"io.drover.node":"host-2"}})");
    cr_assert_eq(reply.status, 201, "%s", reply.body.c_str());
  }
  bool isStill(const cluster::NodeId& node, std::string target, std::string tag) {
    return hosts.stage.run(one.agent().isStill(node, std::move(target), std::move(tag)));
  }

  Hosts hosts{2};
  Host& one = hosts.one();
  Host& two = hosts.two();
  const cluster::Questions::Counts& counts = one.agent().freshnessCounts();
};

}  // namespace

Test(freshness, a_list_that_is_the_same_is_not_asked_for_over_http) {
  Watched pair;
  pair.settle();
  double before = answered(pair.two);
  uint64_t yes = pair.counts.yes;
  for (int i = 0; i < 3; i++) cr_expect(holds(pair.one.get(all), "/web"));
  cr_expect_eq(pair.counts.yes, yes + 3);
  cr_expect_eq(answered(pair.two), before);
  std::string text = pair.one.droverd->metrics.render();
  cr_expect(holds(text, "drover_freshness_questions_total{answer=\"yes\"} " +
                            std::to_string(pair.counts.yes) + "\n"),
            "%s", text.c_str());
}

Test(freshness, what_was_made_or_removed_a_moment_ago_is_seen) {
  Watched pair;
  pair.settle();
  uint64_t no = pair.counts.no;
  pair.create("more");
  std::string list = pair.one.get(all);
  cr_expect(holds(list, "/more") && holds(list, "/web"), "%s", list.c_str());
  cr_expect_gt(pair.counts.no, no);
  cr_assert_eq(pair.two.ask("DELETE", "/containers/more").status, 200);
  list = pair.one.get(all);
  cr_expect(!holds(list, "/more") && holds(list, "/web"), "%s", list.c_str());
  // What was kept at first is the truth once more.
  pair.settle();
  cr_expect_not(holds(pair.one.get(all), "/more"));
}

// As a node behind a filter that lets no UDP through.
Test(freshness, a_node_that_does_not_answer_is_asked_over_http_and_left_alone_for_a_while) {
  Watched pair;
  pair.two.agent().answerFreshness(nullptr);
  base::Time began = pair.hosts.stage.loop.now();
  pair.create("more");
  double before = answered(pair.two);
  std::string list = pair.one.get(all);
  cr_expect(holds(list, "/more") && holds(list, "/web"), "%s", list.c_str());
  cr_expect_geq(pair.hosts.stage.loop.now() - began, milliseconds(20));
  cr_expect_eq(pair.counts.unanswered, 1);
  cr_expect_eq(answered(pair.two), before + 1);

  pair.one.get(all);
  cr_expect_eq(pair.counts.yes + pair.counts.no + pair.counts.unanswered, 1);
  cr_expect_eq(answered(pair.two), before + 2);
}

Test(freshness, an_answer_that_comes_while_we_are_busy_counts) {
  Watched pair;
  pair.settle();
  uint64_t yes = pair.counts.yes;
  // Longer than an answer is waited for, in the turn in which it comes.
  pair.two.agent().answerFreshness([&](const std::string& target, const std::string& tag) {
    faults::letPass(milliseconds(50));
    return pair.two.droverd->local.isStill(target, tag);
  });
  pair.one.get(all);
  cr_expect_eq(pair.counts.yes, yes + 1);
  cr_expect_eq(pair.counts.unanswered, 0);
}

Test(freshness, nobody_is_asked_who_cannot_say_or_what_is_too_long) {
  Watched pair;
  pair.settle();
  cluster::Questions::Counts before = pair.counts;
  const std::string tag = "\"1-2\"";
  cluster::NodeId other = pair.two.agent().self();
  cr_expect_not(pair.isStill(other, "/containers/json?" + std::string(2000, 'x'), tag));
  cr_expect_not(pair.isStill(pair.one.agent().self(), all, tag));
  cr_expect_not(pair.isStill(cluster::NodeId(), all, tag));
  cr_expect_eq(pair.counts.no, before.no);
  cr_expect_not(pair.isStill(other, all, tag));
  cr_expect_not(pair.isStill(other, "/containers/json?" + std::string(500, 'x'), tag));
  cr_expect_eq(pair.counts.no, before.no + 2);
  pair.two.kill();
  pair.hosts.sees(pair.one, "host-2", cluster::Status::failed);
  cr_expect_not(pair.isStill(other, all, tag));
  cr_expect_eq(pair.counts.unanswered, 0);
  cr_expect(holds(pair.one.get(all), "Host Down"));
}

Test(freshness, a_long_query_is_answered_for_all_nodes) {
  Watched pair;
  std::string query =
      all + "&filters=%7B%22name%22%3A%5B%22web%22%2C%22" + std::string(2000, 'x') + "%22%5D%7D";
  for (int i = 0; i < 3; i++) cr_expect(holds(pair.one.get(query), "/web"));
  cr_expect_eq(pair.counts.yes + pair.counts.no + pair.counts.unanswered, 0);
}

Test(freshness, a_node_says_yes_only_of_a_list_that_it_can_tell_at_once) {
  Hosts hosts(1, false);
  Host& host = hosts.one();
  host.engine.run("web");
  proxy::LocalApi& local = host.droverd->local;
  auto tagOf = [&](const std::string& query, const std::string& version = "") {
    std::optional<docker::RenderedList> list =
        hosts.stage.run(host.droverd->lists.answer(version, query, true));
    cr_assert(list);
    return list->tag;
  };
  cr_expect_not(local.isStill(all, ""));
  std::string tag;
  hosts.stage.until([&] {
    tag = tagOf("all=1");
    return local.isStill(all, tag);
  });
  cr_expect(local.isStill("/v1.41" + all, tagOf("all=1", "1.41")));
  cr_expect(local.isStill("/v1.40" + all, tagOf("all=1", "1.40")));
  cr_expect_not(local.isStill("/v1.42" + all, tag), "the engine rejects a newer version");
  for (const char* target : {"", "/", "?", "/containers/json", "/containers/json?all=0",
                             "/images/json?all=1", "/containers/web/json", "/drover/v1/cluster"})
    cr_expect_not(local.isStill(target, tag), "%s", target);

  docker::ContainerListCache::Change(host.droverd->lists, docker::Effect::container, "web")
      .answered(200, "");
  cr_expect_not(local.isStill(all, tag));
  hosts.stage.until([&] { return tagOf("all=1") == tag && local.isStill(all, tag); });
  host.docker.stopListening();
  host.docker.hangUp();
  hosts.stage.until([&] { return !host.droverd->state.facts(); });
  cr_expect_not(local.isStill(all, tag));
}
