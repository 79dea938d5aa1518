// A request gets the access control of all routes that its container has for it.

#include <criterion/criterion.h>

#include <algorithm>

#include "ingress/routing/balance_plan.h"

namespace {

using labels::Matcher;
using labels::Step;

constexpr const char* lan = "10.0.0.0/8";

// One container, and a second one that defines the middleware "shared".
struct Site {
  labels::Labels given;
  std::vector<std::string> env;

  Site& own(const std::string& name, const labels::Labels& options) {
    const std::string prefix = "io.drover.lb." + name + ".";
    for (const auto& [option, value] : options) given[prefix + option] = value;
    return *this;
  }
  Site& traefik(const std::string& name, const labels::Labels& options) {
    const std::string prefix = "traefik.http.routers." + name + ".";
    given["traefik.http.middlewares.auth.basicauth.users"] = "traefik:$6$a$b";
    given["traefik.http.middlewares.secure.redirectscheme.scheme"] = "https";
    given[prefix + "rule"] = "Host(`a.example`)";
    for (const auto& [option, value] : options) given[prefix + option] = value;
    return *this;
  }
  Site& virtualHost(const std::string& host) {
    env = {"VIRTUAL_HOST=" + host, "VIRTUAL_PORT=3000"};
    return *this;
  }

  ingress::BalancePlan plan() const {
    ingress::AllServed all;
    all["a"].hasOwnLabels = true;
    all["a"].routes = labels::routesOf({given, env, {80}, "a"});
    all["b"].routes.middlewares = {{"shared", {{Step::Kind::basicAuth, {"shared:$6$a$b"}}}}};
    return ingress::balancePlan(
        all, {{"web", 80}, {"websecure", 443, ingress::Entry::Kind::tls}, {"metrics", 9101}}, {},
        [](auto&) { return false; });
  }

  // Returns what the first matching route asks of the client, in order.
  std::string asks(uint16_t port, const std::string& path,
                   const std::string& host = "a.example") const {
    const auto passes = [&](const Matcher& each) {
      if (each.kind != Matcher::Kind::host) return path.starts_with(each.value) != each.isNot;
      return each.isRegex ? host.ends_with(".example") : host == each.value;
    };
    const auto matches = [&](const auto& each) { return std::ranges::all_of(each, passes); };
    for (const ingress::Route& route : plan().routes) {
      if (std::ranges::contains(route.entries, port, &ingress::Entry::port) &&
          std::ranges::any_of(route.router.any, matches))
        return route.problem.empty() ? demandsOf(route) : "503";
    }
    return "404";
  }

  static std::string demandsOf(const ingress::Route& route) {
    std::string text;
    for (const Step& each : route.steps) {
      if (each.kind == Step::Kind::redirectScheme) text += "https ";
      if (each.kind == Step::Kind::allowFrom) text += "lan ";
      if (each.kind == Step::Kind::basicAuth)
        text += each.words.back().substr(0, each.words.back().find(':')) + " ";
    }
    return text.empty() ? "nothing" : text.substr(0, text.size() - 1);
  }
};

labels::Labels adminWith(labels::Labels options) {
  options.merge(labels::Labels{{"host", "a.example"}, {"path", "/admin"}});
  return options;
}

}  // namespace

Test(own_guards, a_guard_holds_for_the_shared_requests_on_each_entry_point) {
  for (const uint16_t port : std::initializer_list<uint16_t>{80, 443}) {
    for (const labels::Labels& each :
         {labels::Labels{}, {{"host", "a.example"}}, {{"host", "*.example"}}}) {
      const Site site = Site().virtualHost("a.example").own("w", each).own("w", {{"allow", lan}});
      cr_expect_eq(site.asks(port, "/"), "lan");
    }
    const Site site = Site().virtualHost("*.example").own("w", adminWith({{"allow", lan}}));
    cr_expect_eq(site.asks(port, "/admin"), "lan");
    cr_expect_eq(site.asks(port, "/"), "nothing");
    cr_expect_eq(site.asks(port, "/admin", "b.example"), "nothing");
  }
}

Test(own_guards, a_guard_with_the_name_of_a_traefik_router_protects_it_and_its_twin) {
  for (const char* project : {"", "shop"}) {
    Site site = Site().traefik("ui", {{"middlewares", "auth"}}).traefik("tls", {{"tls", "true"}});
    site.traefik("api", {{"rule", "Host(`api.example`)"}});
    site.own("ui", {{"users", "own:$6$a$b"}}).own("api", {{"allow", lan}, {"rate", "9"}});
    if (*project) site.given["com.docker.compose.project"] = project;
    cr_expect_eq(site.asks(80, "/"), "own");
    cr_expect_eq(site.asks(443, "/"), "own");
    cr_expect_eq(site.asks(80, "/", "api.example"), "lan");
    cr_expect_eq(site.asks(80, "/", "other.example"), "404");
  }
}

Test(own_guards, a_guarded_route_with_the_name_of_a_traefik_router_is_served) {
  const Site site = Site().traefik("t", {}).own("t", {{"path", "/admin"}, {"allow", lan}});
  cr_expect_eq(site.asks(80, "/admin"), "lan");
  cr_expect_eq(site.asks(80, "/admin", "other.example"), "404");
  cr_expect_eq(site.asks(80, "/"), "nothing");
}

Test(own_guards, new_labels_that_would_bypass_or_break_a_guard_are_refused) {
  const auto isRefused = [](Site site, const std::string& name, const labels::Labels& options) {
    return !labels::routesOf({site.own(name, options).given, {}, {80}, "a"}).refusals.empty();
  };
  const Site open = Site().traefik("t", {}),
             guarded = Site().traefik("t", {{"middlewares", "auth"}});
  cr_expect(isRefused(open, "t", {{"sticky", "true"}}));
  cr_expect(isRefused(open, "t", {{"path", "/admin"}, {"allow", lan}}));
  cr_expect(isRefused(guarded, "w", {{"sticky", "true"}}));
  cr_expect(isRefused(Site(open).own("t", {{"allow", lan}}), "w", {{"sticky", "true"}}));
  cr_expect(isRefused(guarded, "w", {{"entry", "web"}}));
  cr_expect(isRefused(open, "t", {{"host", "b.example"}}));
  const Site own = Site().own("site", {{"host", "a.example"}, {"allow", lan}});
  cr_expect(isRefused(own, "stie", {{"sticky", "true"}}));
  cr_expect_not(isRefused(own, "health", {{"path", "/health"}}));
  cr_expect_not(isRefused(own, "metrics", {{"entry", "9100"}}));
  cr_expect(isRefused(Site(own).own("site", {{"entry", "8088"}}), "stie", {{"entry", "8088"}}));
  cr_expect_not(isRefused(Site(own).own("site", {{"port", "80"}}), "w", {{"port", "81"}}));
  cr_expect(isRefused(Site().own("site", {{"allow", lan}}), "app", {{"sticky", "true"}}));
  cr_expect_not(isRefused(Site(), "site", {{"allow", lan}, {"tls", "redirect"}}));
  for (const char* option : {"host", "users", "allow", "entry"})
    cr_expect(isRefused(Site(), "site", {{option, ""}}), "%s", option);
  cr_expect(isRefused(Site().own("site", {{"host", "a.example"}}), "stie", {{"allow", lan}}));
  for (const labels::Labels& options : {labels::Labels{{"entry", "9100"}}, {{"path", "/admin"}}}) {
    cr_expect(isRefused(Site().own("admin", options), "admn", {{"allow", lan}}));
    cr_expect_not(isRefused(Site().own("metrics", options), "site", {{"allow", lan}}));
  }
  Site disabled = guarded;
  disabled.given["traefik.enable"] = "false";
  cr_expect(isRefused(disabled, "t", {{"allow", lan}}));
  cr_expect_not(isRefused(open, "w", {{"sticky", "true"}}));
  cr_expect_not(isRefused(guarded, "w", {{"rule", "PathPrefix(`/`)"}}));
  cr_expect_not(isRefused(guarded, "t", {{"rate", "10"}}));
  cr_expect_eq(Site(guarded).own("t", {{"rate", "10"}}).asks(80, "/", "other.example"), "404");
}

Test(own_guards, one_refusal_does_not_hide_another) {
  Site site = Site().traefik("t", {{"middlewares", "auth"}});
  site.own("t", {{"sticky", "true"}});
  const size_t before = labels::routesOf({site.given, {}, {80}, "a"}).refusals.size();
  site.own("w", {{"host", ""}});
  cr_expect_gt(before, 0U);
  cr_expect_gt(labels::routesOf({site.given, {}, {80}, "a"}).refusals.size(), before);
}

Test(own_guards, a_tcp_router_takes_an_address_list_but_no_password) {
  Site site{{{"traefik.tcp.routers.db.rule", "HostSNI(`*`)"},
             {"traefik.tcp.routers.db.entrypoints", "5432/tcp"}},
            {}};
  cr_expect_eq(Site::demandsOf(site.own("db", {{"allow", lan}}).plan().routes.at(0)), "lan");
  site.own("db", {{"users", "own:$6$a$b"}});
  cr_expect_not(labels::routesOf({site.given, {}, {80}, "a"}).refusals.empty());
  site.given.erase("io.drover.lb.db.users");
  site.given.erase("io.drover.lb.db.allow");
  site.own("db", {{"host", "a.example"}});
  cr_expect(labels::routesOf({site.given, {}, {80}, "a"}).refusals.empty());
}

Test(own_guards, an_entry_label_limits_a_guard) {
  for (const char* entry : {"8080", "metrics"}) {
    const Site site = Site().traefik("t", {}).own("w", {{"entry", entry}, {"allow", lan}});
    cr_expect_eq(site.asks(80, "/"), "nothing");
  }
}

Test(own_guards, a_route_whose_guard_another_one_applies_is_no_failure) {
  Site site = Site().traefik("t", {{"middlewares", "auth"}}).own("w", {{"host", "a.example"}});
  cr_expect_not(site.plan().routes.at(1).isOverridden);
  cr_expect_eq(site.own("w", {{"allow", lan}}).asks(80, "/"), "lan traefik");
  cr_expect(site.plan().routes.at(1).isOverridden);
  cr_expect_eq(site.own("w", {{"users", "own:$6$a$b"}}).asks(80, "/"), "lan traefik");
  cr_expect_not(site.plan().routes.at(1).isOverridden);
}

Test(own_guards, a_path_keeps_the_password_of_its_site_unless_it_has_a_priority) {
  for (const char* rule : {"Host(`a.example`)", "Host(`a.example`) && PathPrefix(`/ad`)",
                           "Host(`a.example`) && !PathPrefix(`/public`)"}) {
    for (const char* host : {"a.example", "*.example", "a.example,b.example"}) {
      Site site = Site().traefik("t", {{"rule", rule}, {"middlewares", "shared"}});
      site.own("w", adminWith({{"host", host}, {"rate", "10"}}));
      cr_expect_eq(site.asks(80, "/admin"), "shared", "%s, %s", rule, host);
      cr_expect_neq(site.asks(80, "/admin", "b.example"), "shared", "%s, %s", rule, host);
      cr_expect_eq(site.own("w", {{"priority", "999"}}).asks(80, "/admin"), "nothing");
    }
  }
}

Test(own_guards, a_redirection_to_https_is_no_way_around_a_password) {
  Site site = Site().traefik("plain", {{"middlewares", "secure"}});
  site.traefik("t", {{"tls", "true"}, {"middlewares", "auth"}});
  site.own("w", adminWith({{"allow", lan}}));
  cr_expect_eq(site.asks(80, "/admin"), "traefik lan");
  cr_expect_eq(site.asks(443, "/admin"), "lan traefik");
  cr_expect_eq(site.asks(80, "/"), "https");
  cr_expect_eq(site.asks(443, "/"), "traefik");
  site = Site().traefik("t", {{"middlewares", "auth"}});
  cr_expect_eq(site.own("w", {{"host", "a.example"}, {"tls", "true"}}).asks(443, "/"), "traefik");
}

Test(own_guards, only_the_router_that_would_get_the_request_counts) {
  Site site = Site().traefik("t", {{"middlewares", "auth"}});
  site.traefik("open", {{"rule", "Host(`a.example`) && PathPrefix(`/ad`)"}});
  cr_expect_eq(site.own("w", adminWith({{"rate", "10"}})).asks(80, "/admin"), "nothing");
  site = Site().traefik("t", {{"middlewares", "auth"}}).traefik("open", {{"tls", "true"}});
  cr_expect_eq(site.own("w", adminWith({{"tls", "true"}})).asks(443, "/admin"), "nothing");
}

Test(own_guards, the_password_for_the_longer_path_counts) {
  Site site = Site().traefik("t", {{"middlewares", "shared"}});
  site.traefik("tls", {{"tls", "true"}, {"middlewares", "shared"}});
  site.own("w", adminWith({{"users", "own:$6$a$b"}}));
  cr_expect_eq(site.asks(80, "/admin"), "own");
  cr_expect_eq(site.asks(443, "/admin"), "own");
  cr_expect_eq(site.asks(443, "/"), "shared");
}

Test(own_guards, a_missing_middleware_closes_the_path_too) {
  Site site = Site().traefik("t", {{"middlewares", "gone"}}).own("w", adminWith({}));
  cr_expect_eq(site.asks(80, "/admin"), "503");
  Site successor = Site(site).traefik("t", {{"middlewares", "auth@file"}});
  cr_expect_eq(successor.own("w", {{"allow", lan}, {"priority", "999"}}).asks(80, "/admin"), "lan");
  site.traefik("t", {{"tls", "true"}, {"middlewares", "headers@file"}});
  cr_expect_eq(site.asks(80, "/admin"), "nothing");
}

Test(own_guards, a_path_without_tls_is_also_guarded_on_its_sites_https_route) {
  Site site = Site().own("site", {{"host", "a.example"}, {"tls", "true"}});
  site.own("w", adminWith({{"allow", lan}}));
  cr_expect_eq(site.asks(443, "/admin"), "lan");
  cr_expect_eq(site.asks(443, "/"), "nothing");
}

Test(own_guards, a_trusted_proxy_that_ends_tls_does_not_bypass_a_guard) {
  const Site site = Site().own("w", adminWith({{"tls", "redirect"}, {"allow", lan}}));
  cr_expect_eq(site.asks(80, "/admin"), "https lan");
}
