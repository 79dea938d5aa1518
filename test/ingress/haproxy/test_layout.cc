// Which changes of routes fit into a running HAProxy, and what its tables then hold.

#include "ingress/haproxy/layout.h"

#include <criterion/criterion.h>

#include "ingress/haproxy/backend_counters.h"
#include "ingress/haproxy/old_workers.h"
#include "ingress/haproxy/route_tables.h"

using namespace ingress;

namespace {

using OptionsByRoute = std::map<std::string, labels::Labels>;
using CountersByBackend = std::map<std::string, BackendCounters>;

BalancePlan planWith(const OptionsByRoute& routes) {
  AllServed all;
  for (const auto& [name, options] : routes) {
    labels::Labels given{{"io.drover.lb." + name + ".host", name + ".example"}};
    for (const auto& [key, value] : options)
      given[("io.drover.lb." + name).append(".").append(key)] = value;
    all[name].routes = labels::routesOf({given, {}, {80}, name});
  }
  return balancePlan(all, {{"web", 80}, {"websecure", 443, Entry::Kind::tls}}, {}, {});
}

LayoutNeeds needsWith(const OptionsByRoute& routes) {
  return needsOf(planWith(routes), "key", false);
}

std::optional<Layout> fitted(const OptionsByRoute& routes, const Layout& layout,
                             const CountersByBackend& counters = {}) {
  return fitLayout(needsWith(routes), layout, [&counters] { return counters; });
}

std::string backendNamed(const Layout& layout, const std::string& route) {
  for (const BackendPool& pool : layout.pools) {
    for (const Backend& each : pool.backends) {
      if (each.route.starts_with(route + "_")) return each.name;
    }
  }
  return {};
}

const labels::Labels leastConnections{{"least", "true"}};

}  // namespace

Test(layout, ordinary_routes_need_no_reload_and_new_options_need_one) {
  const Layout layout = newLayout(needsWith({{"a", {}}}));
  const std::pair<labels::Labels, bool> cases[] = {
      {{{"tls", "redirect"}}, true},
      {{{"host", "*.b.example,b.example"}}, true},
      {{{"path", "/v2"}, {"strip", "true"}}, true},
      {{{"rule", "Host(`b`) && Path(`/x`)"}}, true},
      {{{"rule", "Host(`b`) && Method(`PUT`)"}}, false},
      {{{"allow", "10.0.0.0/8"}}, false},
      {{{"response-timeout", "5s"}}, false}};
  for (const auto& [options, fits] : cases)
    cr_expect_eq(fitted({{"a", {}}, {"b", options}}, layout).has_value(), fits, "%s",
                 options.begin()->second.c_str());
}

Test(layout, a_growing_number_of_routes_needs_few_reloads) {
  OptionsByRoute routes;
  Layout layout;
  int reloads = 0;
  for (int each = 0; each < 70; each++) {
    routes["site" + std::to_string(each)] = {};
    const std::optional<Layout> next = fitted(routes, layout);
    reloads += next ? 0 : 1;
    layout = next ? *next : newLayout(needsWith(routes), layout);
  }
  cr_expect_eq(reloads, 3, "at 1, 18 and 37 routes");
}

Test(layout, a_reload_keeps_the_kinds_and_acls_of_removed_routes) {
  const OptionsByRoute first{{"a", {{"least", "true"}, {"rule", "Method(`PUT`)"}}}};
  const Layout layout = newLayout(needsWith({{"b", {{"rate", "5"}}}}), newLayout(needsWith(first)));
  cr_expect(fitted(first, layout).has_value());
  Layout later = layout;
  for (int each = 0; each < 40; each++)
    later = newLayout(needsWith({{"b", {{"rate", std::to_string(10 + each)}}}}), later);
  cr_expect_not(fitted(first, later).has_value(), "only the most recent kinds are kept");
}

Test(layout, a_backend_passes_to_another_route_only_when_it_is_idle) {
  const Layout full = *fitted({{"a", leastConnections}, {"b", leastConnections}},
                              newLayout(needsWith({{"a", leastConnections}})));
  const std::string backend = backendNamed(full, "a");
  const OptionsByRoute next{{"b", leastConnections}, {"c", leastConnections}};
  cr_expect_not(fitted(next, full).has_value(), "the table still leads to it");
  const Layout released = *fitted({{"b", leastConnections}}, full);
  cr_expect_not(fitted(next, released, {{backend, {{"scur", 1}}}}).has_value());
  const Layout passed = *fitted(next, released, {{backend, {{"hrsp_2xx", 7}}}});
  cr_expect_eq(backendNamed(passed, "c"), backend);
  cr_expect_eq(backendNamed(passed, "b"), backendNamed(full, "b"));

  const std::string header = "# pxname,svname,hrsp_2xx,ttime,\n";
  const std::string listed = header + backend + ",BACKEND,9,4,\nother,BACKEND,1,1,\n";
  cr_expect_eq(countersByRoute(listed, passed),
               header + planWith(next).routes.back().id + ",BACKEND,2,4,\n");
  cr_expect_eq(parseBackendCounters(listed).at(backend).at("hrsp_2xx"), 9);
  cr_expect(decodeLayout(encode(passed)) == passed);
}

Test(layout, text_that_cannot_be_read_fits_nothing) {
  for (const char* text : {"", "[]", "{", R"({"Pools":[{"Slots":99999999999,"Backends":[{}]}]})"})
    cr_expect_not(fitted({{"a", {}}}, decodeLayout(text)).has_value(), "%s", text);
}

Test(route_tables, a_path_with_a_space_is_an_acl_with_both_spellings) {
  const BalancePlan plan = planWith({{"a", {{"path", "/x y"}, {"strip", "true"}}}});
  const LayoutNeeds needs = needsOf(plan, "key", false);
  const std::string rows = routeTables(plan, needs, newLayout(needs)).at("80-requests.map");
  const std::vector<std::string> acls = aclsOf(plan.routes[0].router);
  cr_assert_not(acls.empty());
  for (const std::string& each : acls) {
    cr_expect(each.contains("'/x y") && each.contains("'/x%20y"), "%s", each.c_str());
    cr_expect_neq(rows.find(aclId(each)), rows.npos, "%s", rows.c_str());
  }
  cr_expect_neq(rows.find("/%2fx%20y"), rows.npos, "%s", rows.c_str());
}

Test(route_tables, rows_follow_the_priority_and_escape_what_labels_say) {
  const BalancePlan plan =
      planWith({{"a", {}}, {"b", {{"host", "a.example"}, {"path", "/x+y"}, {"strip", "true"}}}});
  const LayoutNeeds needs = needsOf(plan, "key", false);
  const Layout layout = newLayout(needs);
  const std::string rows = routeTables(plan, needs, layout).at("80-requests.map");
  cr_expect_eq(rows,
               "^[^:]*+:a\\x2eexample:\\x2fx\\x2by " + backendNamed(layout, "b") + "/" +
                   plan.routes[0].id + "/%2fx%2by\n^[^:]*+:a\\x2eexample: " +
                   backendNamed(layout, "a") + "/" + plan.routes[1].id + "\n^ none/none\n",
               "%s", rows.c_str());
}

Test(old_workers, are_only_those_under_their_heading) {
  const char* listed =
      "#<PID>          <type>          <reloads>       <uptime>        <version>\n"
      "100             master          2 [failed: 0]   0d00h00m09s     2.6.12\n"
      "# workers\n103             worker          0               0d00h00m01s     2.6.12\n"
      "# old workers\n102             worker          1               0d00h00m05s     2.6.12\n"
      "1 worker\n-5 worker\n# programs\n104 program\n\n";
  cr_expect(parseOldWorkers(listed) == std::vector<pid_t>{102});
  cr_expect(parseOldWorkers("").empty());
}
