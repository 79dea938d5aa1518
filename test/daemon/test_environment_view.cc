// Environments, on whole clusters.

#include <criterion/criterion.h>

#include <string>
#include <vector>

#include "base/status.h"
#include "cluster/agent/environments.h"
#include "cluster/wire_version.h"
#include "test/cluster_house.h"

using namespace test;

namespace {

constexpr auto memoKind = catalog::textKind("memo/");
const std::string prodId(25, 'p');

catalog::Context& contextOf(Host& host) {
  return host.droverd->context;
}

std::string nodeNames(const std::vector<cluster::Node>& nodes) {
  std::set<std::string> names;
  for (const cluster::Node& node : nodes) names.insert(node.name + (node.up ? "" : "(down)"));
  std::string text;
  for (const std::string& name : names) text.append(text.empty() ? "" : " ").append(name);
  return text;
}

// Hosts that start in `default`, with the environment prod.
struct Divided : Hosts {
  explicit Divided(int count) : Hosts(count) {
    stage.until([&] { return one().agent().objectVoters().size() == hosts.size(); });
    addEnvironment(prodId, "prod");
  }

  void addEnvironment(const std::string& id, const std::string& name) {
    const auto kind = catalog::textKind(cluster::environmentObjects);
    stage.run(contextOf(one()).whole.store.create(kind, id, "{\"Name\":\"" + name + "\"}"));
  }
  // Without the checks and the pause of `docker node update`.
  void relabel(Host& host, const std::string& name) {
    const std::map<std::string, std::string> labels{{"io.drover.environment", name}};
    stage.run(host.agent().updateNode(host.agent().self(), "active", labels));
    settle();
  }
  base::HttpReply move(Host& via, Host& host, const std::string& name) {
    return via.ask("POST", "/nodes/" + host.id() + "/update?version=1",
                   "{\"Labels\":{\"io.drover.environment\":\"" + name + "\"}}");
  }
  Host& addHost(const std::string& label) {
    Host& host = *hosts.emplace_back(std::make_unique<Host>(stage, hosts.size() + 1));
    host.kill();
    host.nodeLabels = {"io.drover.environment=" + label};
    host.start();
    return host;
  }
  void expectNodes(Host& host, const std::string& names) {
    const std::string found = nodeNames(contextOf(host).nodes.nodes());
    cr_expect_eq(found, names, "%s sees %s", host.name().c_str(), found.c_str());
  }
};

}  // namespace

Test(environment_view, leaves_no_trace_in_a_cluster_without_environments) {
  Hosts hosts(2);
  catalog::Context& context = contextOf(hosts.one());
  cr_expect_eq(context.view.environmentId(), "default");
  cr_expect(context.view.contains(hosts.two().agent().self()));
  cr_expect_eq(nodeNames(context.view.nodesOf("default")), "host-1 host-2");
  cr_expect(context.view.nodesOf("prod").empty());
  cr_expect_null(context.agent.state().find(context.agent.self(), "environment"));
  cr_expect_not(
      std::filesystem::exists(hosts.one().droverd->options.agent.stateDir + "/environments"));
}

Test(environment_view, shows_only_the_nodes_and_records_of_the_environment) {
  Divided hosts(3);
  hosts.relabel(hosts.three(), "prod");
  hosts.expectNodes(hosts.one(), "host-1 host-2");
  hosts.expectNodes(hosts.three(), "host-3");
  cr_expect_eq(contextOf(hosts.three()).view.environmentId(), prodId);
  cr_expect_eq(nodeNames(contextOf(hosts.one()).view.nodesOf("prod")), "host-3");
  cr_expect(contextOf(hosts.three()).leadership.isLeader());

  hosts.two().engine.run("in-default");
  hosts.three().engine.run("in-prod");
  const std::string id = hosts.three().engine.idFor("in-prod");
  hosts.knows(hosts.one(), "in-default");
  hosts.knows(hosts.three(), "in-prod");
  hosts.settle();
  const cluster::NodeId third = hosts.three().agent().self();
  cr_expect_not_null(hosts.one().agent().find(third, "container/" + id));
  cr_expect_null(contextOf(hosts.one()).records.find(third, "container/" + id));
  cr_expect_null(contextOf(hosts.one()).index.find("in-prod").entry);
  cr_expect_null(contextOf(hosts.three()).index.find("in-default").entry);
  for (const char* target : {"/containers/json?all=1", "/info", "/version"})
    cr_expect_eq(hosts.three().get(target).find("host-2"), std::string::npos, "%s", target);
  cr_expect_neq(hosts.three().get("/nodes").find("host-2"), std::string::npos);
}

Test(environment_view, keeps_objects_with_the_same_key_apart) {
  Divided hosts(3);
  hosts.relabel(hosts.three(), "prod");
  std::vector<std::string> heard;
  contextOf(hosts.two()).feed.onObject("", [&](const std::string& key) { heard.push_back(key); });
  hosts.stage.run(contextOf(hosts.three()).store.create(memoKind, "a", std::string("prod")));
  hosts.stage.run(contextOf(hosts.one()).store.create(memoKind, "a", std::string("default")));
  hosts.addEnvironment("other", "other");
  cr_expect(contextOf(hosts.two()).store.get(memoKind, "a") == "default");
  cr_expect(contextOf(hosts.three()).store.list(memoKind).at("a") == "prod");
  cr_expect_not_null(hosts.one().agent().findObject("env/" + prodId + "/memo/a"));
  cr_expect(heard == std::vector<std::string>{"memo/a"});
  for (Host* host : {&hosts.two(), &hosts.three()})
    cr_expect_eq(contextOf(*host).store.list(catalog::textKind("")).size(), 1);

  const auto anyKind = catalog::textKind("");
  catalog::ObjectStore& store = contextOf(hosts.one()).store;
  cr_expect_not(store.get(anyKind, "access/environment/other"));
  cr_expect_not(
      hosts.stage.run(base::statusOf(store.create(anyKind, "access/x", std::string("v")))).ok());
}

Test(environment_view, the_longest_key_fits_with_the_longest_prefix) {
  Divided hosts(1);
  hosts.addEnvironment(std::string(cluster::maxEnvironmentId, 'x'), "long");
  hosts.relabel(hosts.one(), "long");
  const auto kind = catalog::textKind("certificate/");
  catalog::ObjectStore& store = contextOf(hosts.one()).store;
  hosts.stage.run(store.create(kind, std::string(253, 'h'), std::string("v")));
  cr_expect_eq(store.list(kind).size(), 1);
}

Test(environment_view, asks_the_whole_cluster_whether_an_object_is_unknown) {
  Divided hosts(3);
  hosts.relabel(hosts.three(), "prod");
  catalog::ObjectStore& store = contextOf(hosts.three()).store;
  hosts.stage.run(contextOf(hosts.one()).store.create(memoKind, "default", std::string("v")));
  hosts.stage.run(store.create(memoKind, "prod", std::string("v")));
  cr_expect(hosts.stage.run(store.isUnknownToMost("memo/default")));
  cr_expect_not(hosts.stage.run(store.isUnknownToMost("memo/prod")));
  hosts.one().kill();
  hosts.two().kill();
  cr_expect_not(hosts.stage.run(store.isUnknownToMost("memo/default")));
  hosts.stage.until([&] { return !contextOf(hosts.three()).leadership.hasQuorum(); });
}

Test(environment_view, granters_of_other_environments_know_who_has_a_name) {
  Divided hosts(5);
  hosts.relabel(hosts.one(), "prod");
  hosts.one().engine.run("web");
  hosts.one().engine.volumes = {"data"};
  hosts.one().engine.tell("volume", "create");
  hosts.knows(hosts.one(), "web");
  hosts.stage.until([&] {
    return !contextOf(hosts.one()).objects.holders(docker::ObjectKind::volume, "data").empty();
  });
  hosts.settle();
  using Verdict = cluster::ClaimResult::Verdict;
  for (const std::string key : {"name/web", "volume/data"}) {
    // The asker and most granters are in `default`.
    const std::string prefixed = cluster::keyPrefixOf(prodId) + key;
    const cluster::ClaimResult inProd = hosts.stage.run(hosts.two().agent().claim(prefixed, "x"));
    cr_expect(inProd.verdict == Verdict::held, "%s", key.c_str());
    cr_expect(hosts.stage.run(contextOf(hosts.two()).claims.claim(key, "x")).verdict ==
              Verdict::granted);
  }
  hosts.one().engine.remove("web");
  hosts.stage.until([&] { return !contextOf(hosts.one()).index.find("web").entry; });
  hosts.settle();
  cr_expect(hosts.stage.run(contextOf(hosts.one()).claims.claim("name/web", "y")).verdict ==
            Verdict::granted);
  cr_expect_eq(cluster::prefixedClaim("env/e/", "lease/heal/c"), "lease/env/e/heal/c");
}

Test(environment_view, a_move_takes_no_record_along) {
  Divided hosts(3);
  hosts.relabel(hosts.three(), "prod");
  constexpr catalog::RecordKind<std::string> kind{
      "memo/", [](const cluster::NodeId&, std::string_view, std::string_view value) {
        return std::optional<std::string>(value);
      }};
  std::map<Host*, std::string> heard;
  for (const auto& each : hosts.hosts) {
    std::string& text = heard[each.get()];
    contextOf(*each).feed.on(
        kind, {[&text](const auto& record) { text += "+" + record.name; },
               [&text](const cluster::NodeId&, const std::string& name) { text += "-" + name; }});
    contextOf(*each).feed.onMembership(
        {[&text](const cluster::Endpoint&) { text += "[in]"; }, [&text] { text += "[out]"; }});
  }
  for (const auto& each : hosts.hosts) {
    contextOf(*each).records.put("memo/" + each->name().substr(5), "v");
    hosts.settle();
  }
  hosts.relabel(hosts.two(), "prod");
  cr_expect_eq(heard[&hosts.one()], "+1+2-2", "%s", heard[&hosts.one()].c_str());
  cr_expect_eq(heard[&hosts.two()], "+1+2[out][in]+3", "%s", heard[&hosts.two()].c_str());
  cr_expect_eq(heard[&hosts.three()].find("+2"), std::string::npos, "%s",
               heard[&hosts.three()].c_str());
  hosts.expectNodes(hosts.three(), "host-2 host-3");
  hosts.relabel(hosts.two(), "default");
  hosts.expectNodes(hosts.one(), "host-1 host-2");
  hosts.expectNodes(hosts.three(), "host-3");
}

Test(environment_view, a_node_with_an_unknown_environment_waits_for_it) {
  Divided hosts(2);
  Host& host = hosts.addHost("test");
  bool wasMember = false;
  contextOf(hosts.one()).feed.onNodes([&] {
    wasMember = wasMember || contextOf(hosts.one()).nodes.nodes().size() > 2;
  });
  cr_assert_eq(host.join(hosts.one().api(), hosts.one().agent().workerToken()).status, 200);
  hosts.sees(hosts.one(), "host-3", cluster::Status::alive);
  hosts.stage.until([&] { return host.agent().hasTriedToSync(); });
  cr_expect_not(contextOf(host).nodes.clustered());
  cr_expect_eq(contextOf(host).view.environmentId(), "");
  const std::string info = host.get("/info");
  cr_expect_neq(info.find("names the environment test, which it does not know; create it"),
                std::string::npos, "%s", info.c_str());
  hosts.addEnvironment("t", "test");
  hosts.settle();
  cr_expect(contextOf(host).nodes.clustered());
  hosts.expectNodes(host, "host-3");
  cr_expect_not(wasMember);
}

Test(environment_view, node_labels_choose_the_environment_only_at_the_join) {
  Divided hosts(2);
  Host& host = hosts.addHost("prod");
  cr_assert_eq(host.join(hosts.one().api(), hosts.one().agent().workerToken()).status, 200);
  cr_expect_eq(contextOf(host).view.environmentId(), prodId, "when the join returns");
  hosts.settle();
  host.nodeLabels = {};
  hosts.two().nodeLabels = {"io.drover.environment=prod"};
  for (Host* each : {&host, &hosts.two()}) {
    each->kill();
    each->start();
  }
  cr_expect_eq(contextOf(host).view.environmentId(), prodId);
  cr_expect_eq(contextOf(hosts.two()).view.environmentId(), "default");
}

Test(environment_view, remembers_the_environment_of_nodes_that_are_down) {
  Divided hosts(4);
  hosts.relabel(hosts.three(), "prod");
  hosts.relabel(*hosts.hosts[3], "prod");
  for (const auto& each : hosts.hosts) each->kill();
  hosts.one().start();
  hosts.expectNodes(hosts.one(), "host-1 host-2");
  hosts.three().start();
  hosts.expectNodes(hosts.three(), "host-3 host-4");
  hosts.sees(hosts.one(), "host-4", cluster::Status::failed);

  Host& joiner = hosts.addHost("prod");
  cr_assert_eq(joiner.join(hosts.one().api(), hosts.one().agent().workerToken()).status, 200);
  hosts.sees(joiner, "host-4", cluster::Status::failed);
  hosts.stage.until([&] { return contextOf(joiner).nodes.clustered(); });
  hosts.expectNodes(joiner, "host-3 host-4(down) host-5");
}

Test(environment_view, a_node_that_is_down_stays_in_default_when_the_first_environment_is_created) {
  Hosts hosts(3);
  for (const auto& each : hosts.hosts) each->kill();
  hosts.one().start();
  hosts.two().start();
  hosts.sees(hosts.one(), "host-3", cluster::Status::failed);
  for (const cluster::Node& each : hosts.one().agent().nodes()) {
    if (!each.up) cr_expect_eq(each.wireVersion, cluster::wireOldestPeer, "it is not known");
  }
  const auto kind = catalog::textKind(cluster::environmentObjects);
  hosts.stage.run(
      contextOf(hosts.one()).whole.store.create(kind, "p", std::string(R"({"Name":"p"})")));
  cr_expect_eq(nodeNames(contextOf(hosts.one()).nodes.nodes()), "host-1 host-2 host-3(down)");
}

Test(environment_view, freshness_is_not_confirmed_across_environments) {
  Divided hosts(3);
  hosts.relabel(hosts.three(), "prod");
  hosts.one().agent().answerFreshness([](const std::string&, const std::string&) { return true; });
  const cluster::NodeId first = hosts.one().agent().self();
  cr_expect(hosts.stage.run(hosts.two().agent().isStill(first, "/", "tag")));
  cr_expect(hosts.stage.run(hosts.three().agent().respondsToDatagram(first)));
  cr_expect_not(hosts.stage.run(hosts.three().agent().isStill(first, "/", "tag")));
}

Test(environment_view, a_move_needs_an_empty_node_and_an_existing_environment) {
  Divided hosts(2);
  base::HttpReply reply = hosts.move(hosts.one(), hosts.two(), "nowhere");
  cr_expect_eq(reply.status, 400, "%s", reply.body.c_str());
  hosts.two().engine.run("web");
  hosts.two().engine.run("drover.storage.worker");
  hosts.two().engine.images = {"nginx"};
  reply = hosts.move(hosts.one(), hosts.two(), "prod");
  cr_expect_eq(reply.status, 409);
  cr_expect_neq(reply.body.find("1 container (web) and 1 image (nginx:latest);"), std::string::npos,
                "%s", reply.body.c_str());
  hosts.two().engine.remove("web");
  hosts.two().engine.images = {};

  // A container that appears during the move sends the node back.
  bool hasLeft = false;
  contextOf(hosts.two()).feed.onMembership({nullptr, [&] {
                                              if (!std::exchange(hasLeft, true))
                                                hosts.two().engine.run("late");
                                            }});
  cr_expect_eq(hosts.move(hosts.one(), hosts.two(), "prod").status, 409);
  cr_expect_eq(contextOf(hosts.two()).view.environmentId(), "default");
  hosts.two().engine.remove("late");

  reply = hosts.move(hosts.one(), hosts.two(), "prod");
  cr_expect_eq(reply.status, 200, "%s", reply.body.c_str());
  hosts.expectNodes(hosts.one(), "host-1");
  cr_expect_eq(contextOf(hosts.two()).view.environmentId(), prodId);
  cr_expect_neq(hosts.one().get("/info").find("environment prod has 1 of the 2 nodes"),
                std::string::npos);
}

Test(environment_view, a_node_has_the_objects_that_it_missed_when_it_has_synced) {
  Divided hosts(3);
  hosts.three().kill();
  hosts.addEnvironment("missed", "missed");
  hosts.three().start();
  const base::Time started = hosts.stage.loop.now();
  hosts.stage.until([&] { return hosts.three().agent().hasTriedToSync(); });
  cr_expect_eq(cluster::environmentIdOf(hosts.three().agent(), "missed"), "missed");
  cr_expect(hosts.stage.loop.now() < started + std::chrono::seconds(3));

  for (const auto& each : hosts.hosts) each->kill();
  hosts.one().start();
  cr_expect_not(hosts.one().agent().hasTriedToSync());
  hosts.stage.until([&] { return hosts.one().agent().hasTriedToSync(); });
}
