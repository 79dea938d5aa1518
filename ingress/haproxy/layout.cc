#include "ingress/haproxy/layout.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/digest.h"
#include "base/json.h"
#include "ingress/haproxy/route_tables.h"

namespace ingress {
namespace {

constexpr size_t fewestSlots = 4, mostSlots = 1 << 20;
// How much of what no route needs any longer a new layout keeps. Every request is tested against
// every ACL.
constexpr size_t maxUnusedPools = 32, maxUnusedAcls = 16;

size_t slotsFor(size_t servers) {
  return std::max(fewestSlots, std::bit_ceil(servers + servers / 2));
}

struct Reserve {
  BackendKind kind;
  size_t slots = 0, backends = 0;
};

// The spares that every configuration has for the most common kinds of routes.
std::vector<Reserve> reserves(const std::string& cookieKey) {
  using Step = labels::Step;
  auto kindWith = [&](std::vector<Step> steps, bool isTcp) {
    Route route;
    route.steps = std::move(steps);
    route.router.isTcp = isTcp;
    return backendOf(route, cookieKey).kind;
  };
  const Step redirect{Step::Kind::redirectScheme, {"https", "", "permanent"}};
  const Step strip{Step::Kind::stripPrefix, {"/"}};
  return {{kindWith({}, false), fewestSlots, 16},
          {kindWith({}, false), 4 * fewestSlots, 2},
          {kindWith({redirect}, false), fewestSlots, 8},
          {kindWith({strip}, false), fewestSlots, 2},
          {kindWith({}, true), fewestSlots, 2}};
}

// Builds the pools of a new layout, in the order in which they are first named.
class PoolList {
 public:
  bool has(const BackendKind& kind, size_t slots) const { return places_.contains({kind, slots}); }
  BackendPool& of(const BackendKind& kind, size_t slots) {
    const auto [place, isNew] = places_.try_emplace({kind, slots}, all.size());
    if (isNew) all.push_back({kind, slots});
    return all[place->second];
  }
  std::vector<BackendPool> all;

 private:
  std::map<std::pair<BackendKind, size_t>, size_t> places_;
};

void growTo(BackendPool& pool, size_t backends) {
  pool.backends.resize(std::max(pool.backends.size(), backends));
}

void nameBackends(BackendPool& pool) {
  const std::string prefix = "b" +
                             base::sha256(pool.kind.lines + pool.kind.serverOptions).substr(0, 16) +
                             "-" + std::to_string(pool.slots) + "-";
  for (size_t i = 0; i < pool.backends.size(); i++)
    pool.backends[i].name = prefix + std::to_string(i + 1);
}

bool hasAcl(const std::vector<std::string>& acls, const std::string& acl) {
  return std::ranges::find(acls, acl) != acls.end();
}

void keepUnusedAcls(const std::vector<std::string>& before, std::vector<std::string>& acls) {
  const size_t most = acls.size() + maxUnusedAcls;
  for (const std::string& each : before) {
    if (acls.size() < most && !hasAcl(acls, each)) acls.push_back(each);
  }
}

bool covers(const FrontendNeeds& running, const FrontendNeeds& needs) {
  auto hasAll = [](const std::vector<std::string>& acls, const std::vector<std::string>& needed) {
    return std::ranges::all_of(needed, [&](const auto& each) { return hasAcl(acls, each); });
  };
  return hasAll(running.httpAcls, needs.httpAcls) && hasAll(running.tcpAcls, needs.tcpAcls) &&
         std::ranges::includes(running.sharedPorts, needs.sharedPorts) &&
         (running.answersChallenge || !needs.answersChallenge);
}

bool suits(const BackendPool& pool, const LayoutNeeds::OfRoute& need) {
  return pool.slots >= need.servers && pool.kind == need.backend.kind;
}

// Returns the smallest spare that suits, and of those the one that has been free for longest. A
// backend that still has a request of its former route could retry it on the new route's servers.
Backend* spareFor(const LayoutNeeds::OfRoute& need, Layout& layout,
                  std::map<std::string, BackendCounters>& counters) {
  Backend* best = nullptr;
  std::pair<size_t, uint64_t> bestRank;
  for (BackendPool& pool : layout.pools) {
    if (!suits(pool, need)) continue;
    for (Backend& each : pool.backends) {
      const std::pair rank(pool.slots, each.releasedAt);
      if (!each.route.empty() || (best && rank >= bestRank) || counters[each.name]["scur"] > 0)
        continue;
      best = &each;
      bestRank = rank;
    }
  }
  return best;
}

void writeBackend(base::JsonWriter& json, const Backend& backend) {
  json.object().member("Name", backend.name).member("Route", backend.route);
  json.member("ReleasedAt", backend.releasedAt).object("Inherited");
  for (const auto& [column, count] : backend.inherited) json.member(column, count);
  json.endObject().endObject();
}

Backend readBackend(const rapidjson::Value& json) {
  Backend backend{std::string(base::text(json, "Name")), std::string(base::text(json, "Route")),
                  base::number(json, "ReleasedAt")};
  const rapidjson::Value& inherited = base::child(json, "Inherited");
  if (!inherited.IsObject()) return backend;
  for (const auto& each : inherited.GetObject()) {
    if (each.value.IsUint64())
      backend.inherited.emplace(base::asText(each.name), each.value.GetUint64());
  }
  return backend;
}

}  // namespace

LayoutNeeds needsOf(const BalancePlan& plan, const std::string& cookieKey, bool hasChallenge) {
  LayoutNeeds needs;
  needs.cookieKey = cookieKey;
  FrontendNeeds& frontends = needs.frontends;
  frontends.answersChallenge = hasChallenge;
  for (const Route& route : plan.routes) {
    if (!needsBackend(route)) continue;
    needs.routes[route.id] = {backendOf(route, cookieKey),
                              route.problem.empty() ? route.servers.size() : 0};
    std::vector<std::string>& acls = route.router.isTcp ? frontends.tcpAcls : frontends.httpAcls;
    for (std::string& each : aclsOf(route.router)) {
      if (!hasAcl(acls, each)) acls.push_back(std::move(each));
    }
    for (const Entry& each : route.entries) {
      if (route.router.isTcp && each.kind == Entry::Kind::tls)
        frontends.sharedPorts.insert(each.port);
    }
  }
  return needs;
}

Layout newLayout(const LayoutNeeds& needs, const Layout& before) {
  PoolList pools;
  for (const auto& [id, need] : needs.routes)
    pools.of(need.backend.kind, slotsFor(need.servers)).backends.push_back({"", id});
  // Doubling keeps the number of reloads logarithmic in the number of routes.
  for (BackendPool& each : pools.all) {
    if (!each.kind.isGuard) growTo(each, 2 * each.backends.size());
  }
  for (const Reserve& each : reserves(needs.cookieKey)) {
    BackendPool& pool = pools.of(each.kind, each.slots);
    growTo(pool, pool.backends.size() / 2 + each.backends);
  }
  // Routes that are removed often come back, so a pool shrinks by at most half.
  size_t unused = 0;
  for (const BackendPool& each : before.pools) {
    if (each.kind.isGuard || (!pools.has(each.kind, each.slots) && unused++ >= maxUnusedPools))
      continue;
    growTo(pools.of(each.kind, each.slots), (each.backends.size() + 1) / 2);
  }
  Layout layout{std::move(pools.all), needs.frontends};
  layout.generation = before.generation + 1;
  for (BackendPool& each : layout.pools) nameBackends(each);
  keepUnusedAcls(before.frontends.httpAcls, layout.frontends.httpAcls);
  keepUnusedAcls(before.frontends.tcpAcls, layout.frontends.tcpAcls);
  return layout;
}

std::optional<Layout> fitLayout(const LayoutNeeds& needs, Layout running,
                                const CounterSource& counters) {
  if (!covers(running.frontends, needs.frontends)) return std::nullopt;
  std::set<std::string_view> placed;
  std::vector<Backend*> released;
  for (BackendPool& pool : running.pools) {
    for (Backend& each : pool.backends) {
      if (each.route.empty()) continue;
      const auto need = needs.routes.find(each.route);
      if (need != needs.routes.end() && suits(pool, need->second)) {
        placed.insert(need->first);
      } else {
        released.push_back(&each);
      }
    }
  }
  std::map<std::string, BackendCounters> counted;
  if (placed.size() < needs.routes.size()) counted = counters();
  for (const auto& [id, need] : needs.routes) {
    if (placed.contains(id)) continue;
    Backend* spare = spareFor(need, running, counted);
    if (!spare) return std::nullopt;
    spare->route = id;
    spare->inherited = counted[spare->name];
    std::erase_if(spare->inherited, [](const auto& each) { return each.second == 0; });
  }
  // These backends receive requests until the tables change, so they were no spares above.
  for (Backend* each : released) *each = {each->name, "", ++running.releases};
  return running;
}

std::string encode(const Layout& layout) {
  const FrontendNeeds& frontends = layout.frontends;
  base::JsonWriter json;
  json.object().member("Releases", layout.releases).member("Generation", layout.generation);
  json.members("HttpAcls", frontends.httpAcls).members("TcpAcls", frontends.tcpAcls);
  json.member("AnswersChallenge", frontends.answersChallenge).list("SharedPorts");
  for (const uint16_t port : frontends.sharedPorts) json.value(port);
  json.endList().list("Pools");
  for (const BackendPool& pool : layout.pools) {
    json.object().member("Lines", pool.kind.lines).member("ServerOptions", pool.kind.serverOptions);
    json.member("UserLists", pool.kind.userLists).member("Guard", pool.kind.isGuard);
    json.member("Slots", pool.slots).list("Backends");
    for (const Backend& each : pool.backends) writeBackend(json, each);
    json.endList().endObject();
  }
  return json.endList().endObject().text();
}

Layout decodeLayout(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  Layout layout;
  layout.releases = base::number(json, "Releases");
  layout.generation = base::number(json, "Generation");
  FrontendNeeds& frontends = layout.frontends;
  frontends.httpAcls = base::texts(json, "HttpAcls");
  frontends.tcpAcls = base::texts(json, "TcpAcls");
  frontends.answersChallenge = base::isTrue(json, "AnswersChallenge");
  for (const rapidjson::Value& each : base::elements(json, "SharedPorts")) {
    if (each.IsUint()) frontends.sharedPorts.insert(static_cast<uint16_t>(each.GetUint()));
  }
  for (const rapidjson::Value& each : base::elements(json, "Pools")) {
    auto field = [&](const char* name) { return std::string(base::text(each, name)); };
    BackendPool pool{
        {field("Lines"), field("ServerOptions"), field("UserLists"), base::isTrue(each, "Guard")},
        base::number(each, "Slots")};
    if (pool.slots > mostSlots) return {};
    for (const rapidjson::Value& backend : base::elements(each, "Backends"))
      pool.backends.push_back(readBackend(backend));
    layout.pools.push_back(std::move(pool));
  }
  return layout;
}

}  // namespace ingress
