// The condition of each rule.

#include "operations/alerts/conditions.h"

#include <criterion/criterion.h>

#include <functional>

using namespace alerts;

namespace {

Facts healthyLeader() {
  Facts facts;
  facts.nodes = {{"1", "a"}, {"2", "b"}, {"3", "c"}};
  facts.self = facts.nodes.front();
  facts.isLeader = true;
  facts.usage = Consumer{"a"};
  return facts;
}

// Returns "RULE OBJECT: MESSAGE" for what fails, and "RULE OBJECT?" for what is not yet healthy.
std::string summaryOf(const Rules& stored, const Facts& facts) {
  std::string text;
  for (const auto& [subject, finding] : findingsOf(withBuiltIns(stored), facts).bySubject)
    text +=
        subject.rule + " " + subject.object + (finding.isFailing ? ": " + finding.message : "?");
  return text;
}

}  // namespace

Test(conditions, built_in_rules) {
  constexpr auto closed = NodeFacts::Mesh::closed;
  const std::pair<std::function<void(Facts&)>, std::string> rows[] = {
      {[](Facts&) {}, ""},
      {[](Facts& f) { f.nodes[1].isUp = false; }, "node-down b: Node b is down."},
      {[](Facts& f) { f.nodes[1].isSuspect = true; }, "node-down b?"},
      {[](Facts& f) { f.nodes[1].isUp = f.isLeader = false; }, ""},
      {[](Facts& f) { f.nodes[1].isUp = f.nodes[2].isUp = f.hasQuorum = false; },
       "quorum-lost cluster: Node a has no quorum, because it cannot reach b, c."},
      {[](Facts& f) { f.hasQuorum = f.isLeader = false; }, ""},
      {[](Facts& f) { f.nodes[1].mesh = closed; },
       "mesh-down b: The overlay network does not reach node b from node a."},
      {[](Facts& f) { f.nodes[1].mesh = f.nodes[2].mesh = closed; },
       "mesh-down a: The overlay network does not reach any other node from node a."},
      {[](Facts& f) { f.isEngineUp = false; },
       "engine-down a: The Docker Engine on node a does not respond."},
      {[](Facts& f) {
         f.unhealthy = {{"web"}};
         f.isLeader = false;
       },
       "container-unhealthy web: Container web on node a is unhealthy."},
      {[](Facts& f) {
         f.unhealthy = {{"web", true}};
       },
       "container-unhealthy web?"},
      {[](Facts& f) {
         f.unhealthy = {{"web"}};
         f.isEngineUp = false;
       },
       "engine-down a: The Docker Engine on node a does not respond."},
      {[](Facts& f) { f.failingRoutes["shop"] = "no backend"; },
       "route-down shop: Route shop cannot serve: no backend."},
      {[](Facts& f) {
         f.services = {{"web", 2, 3}, {"db", 2, 1}};
       },
       "service-degraded web: Service web has 2 of 3 healthy tasks."},
      {[](Facts& f) {
         f.services = {{"web", 1, 1, "failed"}};
       },
       "deploy-failed web: The update of service web failed."},
      {[](Facts& f) {
         f.crashes = {{"web", "", 4}};
       },
       "crash-loop web?"},
      {[](Facts& f) {
         f.crashes = {{"job", "b", 5}};
       },
       "crash-loop job: Container job on node b failed 5 times in 10 minutes."},
      {[](Facts& f) { f.usage->disk = 91; }, "disk a: Node a uses 91% of its disk."},
      {[](Facts& f) { f.usage->memory = 90; }, "memory a?"},
      {[](Facts& f) { f.usage->cpu = 85; }, "cpu a?"},
      {[](Facts& f) { f.usage->cpu = 84.9; }, ""},
      {[](Facts& f) {
         f.routes["web"] = {100, 6};
       },
       "route-errors web: Route web failed 6 of 100 requests on node a in 5 minutes."},
      {[](Facts& f) {
         f.routes["web"] = {99, 99};
       },
       "route-errors web?"},
      {[](Facts& f) {
         f.routes["web"] = {100, 2};
       },
       ""},
      {[](Facts& f) { f.certificateEnds["shop"] = 14 * 86'400 + 1; }, ""},
      {[](Facts& f) { f.certificateEnds["shop"] = 14 * 86'400; },
       "certificate shop: Certificate shop expires within 14 days."},
      {[](Facts& f) { f.certificateEnds["shop"] = 0; },
       "certificate shop: Certificate shop has expired."},
      {[](Facts& f) {
         f.backups = {{"data", "no\nspace"}, {"other", ""}};
       },
       "sync-failed data: The backups of volume data keep failing: no space."},
      {[](Facts& f) {
         f.backups = {{"data", "", true}};
       },
       "sync-failed data?"},
      {[](Facts& f) { f.lostVolumes["data"] = "it is missing on node a"; },
       "volume-lost data: Volume data is lost: it is missing on node a."},
      {[](Facts& f) { f.unprotectedVolumes["data"] = "restore drill failed"; },
       "volume-unprotected data: Volume data is at risk: restore drill failed."}};
  for (const auto& [change, expected] : rows) {
    Facts facts = healthyLeader();
    change(facts);
    const std::string found = summaryOf({}, facts);
    cr_expect_eq(found, expected, "%s, not %s", found.c_str(), expected.c_str());
  }
}

Test(conditions, a_filter_selects_nodes_or_containers) {
  Facts facts = healthyLeader();
  facts.usage = Consumer{"a", "", "", {{"zone", "east"}}, 0, 60};
  facts.containers = {{"web.1", "web", "shop", {{"tier", "front"}}, 0, 70}, {"idle"}};
  const std::string node = "own a: Node a uses 60% of its memory.";
  const std::string container = "own web.1: Container web.1 on node a uses 70% of its memory.";
  const std::pair<std::string, std::string> rows[] = {{"", node},
                                                      {"node=a", node},
                                                      {"node=b", ""},
                                                      {"node.label=zone=east", node},
                                                      {"node.label=tier", ""},
                                                      {"container=*", container},
                                                      {"container=web", ""},
                                                      {"service=w*", container},
                                                      {"stack=shop", container},
                                                      {"label=tier", container},
                                                      {"label=tier=back", ""}};
  for (const auto& [filter, expected] : rows)
    cr_expect_eq(summaryOf({{"own", {true, "memory", 50, seconds(0), filter}}}, facts), expected,
                 "%s", filter.c_str());
}
