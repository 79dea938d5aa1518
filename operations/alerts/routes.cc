#include "operations/alerts/routes.h"

#include <utility>

#include "base/api_error.h"
#include "base/wall_clock.h"
#include "clients/api/alerts.h"
#include "operations/alerts/ledger.h"
#include "operations/alerts/stored.h"

namespace alerts {
namespace {

constexpr size_t maxAlertRequest = 4'096;  // bytes

api::AlertList listAlerts(const catalog::ObjectStore& store, const cluster::Nodes& nodes) {
  std::set<std::string> downNodes;
  for (const cluster::Node& node : nodes.nodes()) {
    if (!node.up) downNodes.insert(node.name);
  }
  return shownAlerts(currentAlerts(store), currentSilences(store), downNodes);
}

std::vector<api::AlertRule> listRules(const catalog::ObjectStore& store) {
  std::vector<api::AlertRule> all;
  for (const auto& [name, rule] : currentRules(store)) all.push_back(shownRule(name, rule));
  return all;
}

api::Silence shownSilence(const Silence& silence) {
  return {silence.id, silence.rule, silence.object, silence.until};
}

std::vector<api::Silence> listSilences(const catalog::ObjectStore& store) {
  std::vector<api::Silence> all;
  for (const Silence& each : currentSilences(store)) all.push_back(shownSilence(each));
  return all;
}

base::Task<api::AlertRule> postRule(catalog::ObjectStore& store, std::string name,
                                    api::AlertRuleChange body) {
  api::AlertRule shown;
  auto change = [&](std::optional<Rules>& rules) {
    if (!rules) rules.emplace();
    changeRule(*rules, name, body);
    shown = shownRule(name, rules->at(name));
    return true;
  };
  co_await store.update(rulesKind, "", change);
  co_return shown;
}

base::Task<> deleteRule(catalog::ObjectStore& store, std::string name) {
  auto change = [&](std::optional<Rules>& rules) {
    if (!rules) rules.emplace();
    removeRule(*rules, name);
    return true;
  };
  co_await store.update(rulesKind, "", change);
}

base::Task<api::Silence> postSilence(catalog::ObjectStore& store, api::NewSilence request) {
  const Silence silence = parseSilence(request, currentRules(store), base::unixTime());
  auto change = [&](std::optional<Silences>& silences) {
    silences = currentSilences(store);
    addSilence(*silences, silence);
    return true;
  };
  co_await store.update(silencesKind, "", change);
  co_return shownSilence(silence);
}

base::Task<> deleteSilence(catalog::ObjectStore& store, std::string id) {
  auto change = [&](std::optional<Silences>& silences) {
    silences = currentSilences(store);
    if (std::erase_if(*silences, [&](const Silence& each) { return each.id == id; }) == 0)
      throw base::ApiError(404, "no such silence: " + id);
    return true;
  };
  co_await store.update(silencesKind, "", change);
}

}  // namespace

void addAlertRoutes(catalog::ApiRoutes& routes, catalog::ObjectStore& store,
                    const cluster::Nodes& nodes) {
  routes.add({"GET", "/drover/alerts", "alert.read", catalog::Target::none,
              "Lists the firing alerts, then the 100 most recently resolved ones."},
             [&store, &nodes](const auto&) { return listAlerts(store, nodes); });
  routes.add({"GET", "/drover/alerts/rules", "alert.read", catalog::Target::none,
              "Lists the alert rules."},
             [&store](const auto&) { return listRules(store); });
  routes.add<api::AlertRuleChange>(
      {"POST", "/drover/alerts/rules/{name}", "alert.update", catalog::Target::none,
       "Changes or creates an alert rule.", maxAlertRequest},
      [&store](const auto& request, const auto& body) {
        return postRule(store, request.object, body);
      });
  routes.add({"DELETE", "/drover/alerts/rules/{name}", "alert.update", catalog::Target::none,
              "Removes a custom alert rule, or resets a built-in one.", 0, 204},
             [&store](const auto& request) { return deleteRule(store, request.object); });
  routes.add({"GET", "/drover/alerts/silences", "alert.read", catalog::Target::none,
              "Lists the silences."},
             [&store](const auto&) { return listSilences(store); });
  routes.add<api::NewSilence>(
      {"POST", "/drover/alerts/silences", "alert.silence", catalog::Target::none,
       "Holds back the notifications of alerts.", maxAlertRequest, 201},
      [&store](const auto&, const auto& body) { return postSilence(store, body); });
  routes.add({"DELETE", "/drover/alerts/silences/{id}", "alert.silence", catalog::Target::none,
              "Ends a silence.", 0, 204},
             [&store](const auto& request) { return deleteSilence(store, request.object); });
}

}  // namespace alerts
