#include "operations/alerts/routes.h"

#include <utility>

#include "base/api_error.h"
#include "base/wall_clock.h"
#include "operations/alerts/ledger.h"
#include "operations/alerts/stored.h"

namespace alerts {
namespace {

constexpr size_t maxAlertRequest = 4'096;  // bytes

std::string listAlerts(const catalog::ObjectStore& store, const cluster::Nodes& nodes) {
  std::set<std::string> downNodes;
  for (const cluster::Node& node : nodes.nodes()) {
    if (!node.up) downNodes.insert(node.name);
  }
  return shownAlerts(currentAlerts(store), currentSilences(store), downNodes);
}

std::string listRules(const catalog::ObjectStore& store) {
  base::JsonWriter json;
  json.list();
  for (const auto& [name, rule] : currentRules(store)) json.raw(shownRule(name, rule));
  return json.endList().text() + "\n";
}

base::Task<std::string> postRule(catalog::ObjectStore& store, const catalog::ApiRequest& request) {
  std::string shown;
  auto change = [&](std::optional<Rules>& rules) {
    if (!rules) rules.emplace();
    changeRule(*rules, request.object, request.body);
    shown = shownRule(request.object, rules->at(request.object));
    return true;
  };
  co_await store.update(rulesKind, "", change);
  co_return shown + "\n";
}

base::Task<std::string> deleteRule(catalog::ObjectStore& store, std::string name) {
  auto change = [&](std::optional<Rules>& rules) {
    if (!rules) rules.emplace();
    removeRule(*rules, name);
    return true;
  };
  co_await store.update(rulesKind, "", change);
  co_return "";
}

base::Task<std::string> postSilence(catalog::ObjectStore& store, std::string request) {
  const Silence silence = parseSilence(request, currentRules(store), base::unixTime());
  auto change = [&](std::optional<Silences>& silences) {
    silences = currentSilences(store);
    addSilence(*silences, silence);
    return true;
  };
  co_await store.update(silencesKind, "", change);
  co_return encodeSilence(silence) + "\n";
}

base::Task<std::string> deleteSilence(catalog::ObjectStore& store, std::string id) {
  auto change = [&](std::optional<Silences>& silences) {
    silences = currentSilences(store);
    if (std::erase_if(*silences, [&](const Silence& each) { return each.id == id; }) == 0)
      throw base::ApiError(404, "no such silence: " + id);
    return true;
  };
  co_await store.update(silencesKind, "", change);
  co_return "";
}

}  // namespace

void addAlertRoutes(catalog::ApiRoutes& routes, catalog::ObjectStore& store,
                    const cluster::Nodes& nodes) {
  routes.add({"GET", "/drover/alerts", "alert.read",
              "Lists the firing alerts, then the 100 most recently resolved ones."},
             [&store, &nodes](const auto&) { return listAlerts(store, nodes); });
  routes.add({"GET", "/drover/alerts/rules", "alert.read", "Lists the alert rules."},
             [&store](const auto&) { return listRules(store); });
  routes.add({"POST", "/drover/alerts/rules/{name}", "alert.update",
              "Changes or creates an alert rule. Body: any of `Enabled`, `Metric` (`cpu`, `memory` "
              "or `disk`), `Above` (percent), `For`, `Filter`.",
              maxAlertRequest},
             [&store](const auto& request) { return postRule(store, request); });
  routes.declareMembers("Enabled Metric Above For Filter Name Description BuiltIn");
  routes.add({"DELETE", "/drover/alerts/rules/{name}", "alert.update",
              "Removes a custom alert rule, or resets a built-in one.", 0, 204},
             [&store](const auto& request) { return deleteRule(store, request.object); });
  routes.add({"GET", "/drover/alerts/silences", "alert.read", "Lists the silences."},
             [&store](const auto&) { return encodeSilences(currentSilences(store)) + "\n"; });
  routes.add({"POST", "/drover/alerts/silences", "alert.silence",
              "Holds back the notifications of alerts. Body: `Rule` (or `all`), `Object`, `For`.",
              maxAlertRequest, 201},
             [&store](const auto& request) { return postSilence(store, request.body); });
  routes.declareMembers("Rule Object For");
  routes.add({"DELETE", "/drover/alerts/silences/{id}", "alert.silence", "Ends a silence.", 0, 204},
             [&store](const auto& request) { return deleteSilence(store, request.object); });
}

}  // namespace alerts
