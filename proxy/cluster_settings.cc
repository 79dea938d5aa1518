#include "proxy/cluster_settings.h"

#include <algorithm>

#include "base/duration.h"
#include "base/json.h"
#include "base/wall_clock.h"
#include "cluster/catalog/fan_out.h"
#include "proxy/config.h"

namespace proxy {
namespace {

constexpr const char* nodeSettingsRoute = "/drover/v1/settings";
constexpr size_t maxSettingsRequest = size_t{16} * 1024;  // bytes

int64_t confirmationSeconds(const std::string& text) {
  using std::chrono::seconds;
  constexpr seconds usual = std::chrono::minutes(5);
  if (text.empty()) return usual.count();
  const auto given = base::parseDuration(text);
  if (!given || *given < seconds(1) || *given > std::chrono::hours(1))
    throw base::ApiError(400, "ConfirmWithin must be a duration from 1s to 1h, such as 10m");
  return std::chrono::duration_cast<seconds>(*given).count();
}

api::TextMap withChanges(api::TextMap values, const api::MapChanges& changes) {
  try {
    for (const auto& [given, value] : changes) {
      const std::string name = sharedSettingName(given);
      if (value) values[name] = canonicalValue(name, *value);
      if (!value) values.erase(name);
    }
  } catch (const ConfigError& error) {
    throw base::ApiError(400, error.what());
  }
  return values;
}

std::string changesText(const api::TextMap& before, const api::TextMap& after) {
  std::string text;
  for (const std::string& name : changedSettings(before, after)) {
    text.append(text.empty() ? "" : "; ").append(name);
    text.append(after.contains(name) ? "=" + after.at(name) : " unset");
  }
  return text;
}

std::vector<cluster::Node> otherNodesOf(const catalog::Context& context) {
  std::vector<cluster::Node> others = context.agent.nodes();
  std::erase_if(others, [](const cluster::Node& node) { return node.self; });
  return others;
}

std::string ownNameIn(const catalog::Context& context) {
  const std::vector<cluster::Node> nodes = context.agent.nodes();
  const auto self = std::ranges::find(nodes, true, &cluster::Node::self);
  return self == nodes.end() ? "" : self->name;
}

void requireEffect(const api::ClusterSettings& all, const api::TextMap& before,
                   const api::TextMap& after, size_t nodes) {
  const api::Texts changed = changedSettings(before, after);
  for (const api::ClusterSetting& each : all.settings) {
    if (!after.contains(each.name) || !std::ranges::contains(changed, each.name)) continue;
    const auto isOther = [&](const auto& own) { return own.second != after.at(each.name); };
    if (each.overrides.size() == nodes && std::ranges::all_of(each.overrides, isOther))
      throw base::ApiError(409, each.name +
                                    " would have no effect, because every node sets it in its own "
                                    "file or flags; remove it there and reload droverd, or use "
                                    "--force");
  }
}

void requireNonePending(const SharedSettings& settings) {
  if (settings.isPending(base::unixTime()))
    throw base::ApiError(
        409,
        "the last change is still pending; run \"docker drover config confirm\" or "
        "\"docker drover config revert\" first");
}

void addNodeState(api::ClusterSettings& all, const std::string& node, const std::string& state) {
  const rapidjson::Document json = base::parseJson(state);
  const api::TextMap own = base::textMap(json, "Own");
  for (api::ClusterSetting& each : all.settings) {
    if (own.contains(each.name)) each.overrides[node] = own.at(each.name);
  }
  if (const std::string error(base::text(json, "Error")); !error.empty())
    all.errors.push_back("node " + node + ": " + error);
}

}  // namespace

ClusterSettings::ClusterSettings(catalog::Context& context)
    : context_(context),
      controller_(context.whole, {.name = "cluster-settings", .wakesOnNodes = false},
                  [this] { apply(); }) {
  context.whole.store.watch(sharedSettingsKind, [this](const auto&...) { apply(); });
  context.whole.feed.onMembership({nullptr, [this] { apply(); }});
  context.warnings.emplace_back([this] {
    return error_.empty() ? api::Texts()
                          : api::Texts{"the cluster's settings are not applied here: " + error_};
  });

  catalog::ApiRoutes& routes = context.routes;
  routes.addClusterWide(
      {"GET", "/drover/settings", "setting.read", catalog::Target::none,
       "Lists the settings for the whole cluster, and where nodes override them."},
      [this](const auto&) { return list(); });
  routes.addClusterWide<api::SettingChanges>(
      {"POST", "/drover/settings", "setting.update", catalog::Target::none,
       "Changes settings on all nodes, after each has checked them.", maxSettingsRequest},
      [this](const auto& request, const auto& body) { return change(request, body); });
  routes.addClusterWide({"POST", "/drover/settings/confirm", "setting.update",
                         catalog::Target::none, "Keeps the pending change of the settings."},
                        [this](const auto& request) { return endPending(request, true); });
  routes.addClusterWide({"POST", "/drover/settings/revert", "setting.update", catalog::Target::none,
                         "Reverts the pending change of the settings now."},
                        [this](const auto& request) { return endPending(request, false); });
  routes.addForAllNodes("GET", nodeSettingsRoute, [this](const auto&) { return state(); });
  routes.addForAllNodes("POST", nodeSettingsRoute,
                        [this](const auto& request) { return check(request.body); });
}

SharedSettings ClusterSettings::stored() const {
  if (!context_.agent.clustered()) return {};
  return context_.whole.store.get(sharedSettingsKind).value_or(SharedSettings());
}

void ClusterSettings::apply() {
  constexpr std::chrono::seconds retryAfter(5), pendingEvery(1);
  const SharedSettings settings = stored();
  const int64_t now = base::unixTime();
  if (settings.isPending(now)) controller_.wakeAfter(pendingEvery);
  try {
    if (host_) host_->applySettings(settings.at(now));
    error_.clear();
  } catch (const std::runtime_error& error) {
    if (std::exchange(error_, error.what()) != error.what())
      context_.log.warn("failed to apply the cluster's settings", {{"reason", error_}});
    controller_.wakeAfter(retryAfter);
  }
}

api::Texts ClusterSettings::overridden() const {
  const SharedSettings settings = stored();
  const api::TextMap own = host_ ? host_->ownSettings() : api::TextMap();
  api::Texts names;
  for (const auto& [name, value] : settings.at(base::unixTime())) {
    if (own.contains(name) && own.at(name) != value) names.push_back(name);
  }
  return names;
}

std::string ClusterSettings::state() const {
  base::JsonWriter json;
  json.object().members("Own", host_ ? host_->ownSettings() : api::TextMap());
  return json.member("Error", error_).endObject().text();
}

std::string ClusterSettings::check(const std::string& request) const {
  const rapidjson::Document json = base::parseJson(request);
  std::string why;
  try {
    if (host_) host_->checkSettings(base::textMap(json, "Values"), base::isTrue(json, "Force"));
  } catch (const std::runtime_error& error) {
    why = error.what();
  }
  return base::JsonWriter().object().member("Error", why).endObject().text();
}

base::Task<> ClusterSettings::checkOnAllNodes(api::TextMap before, api::TextMap after,
                                              bool isForced) {
  base::HttpCall call = base::httpGet(nodeSettingsRoute, catalog::listTimeout, catalog::maxAnswer);
  call.method = "POST";
  call.body = base::JsonWriter()
                  .object()
                  .members("Values", after)
                  .member("Force", isForced)
                  .endObject()
                  .text();
  const auto refuseIfFailed = [](const std::string& node, const std::string& response) {
    const std::string why(base::text(base::parseJson(response), "Error"));
    if (!why.empty()) throw base::ApiError(400, why + " (on node " + node + ")");
  };
  refuseIfFailed(ownNameIn(context_), check(call.body));
  // A node with a longer fence_after would still run containers that the others have rescheduled.
  const bool needsAll = std::ranges::contains(changedSettings(before, after), "fence_after");
  std::vector<cluster::Node> others = otherNodesOf(context_);
  const std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(context_.engine, std::move(others), std::move(call));
  for (const catalog::NodeReply& each : replies) {
    const std::string node = "node " + each.node.name;
    if (each.status == 200) {
      refuseIfFailed(each.node.name, each.body);
    } else if (each.node.up || needsAll) {
      throw base::ApiError(503, (node + " cannot check the settings: ").append(each.why()));
    }
  }
}

base::Task<api::ClusterSettings> ClusterSettings::list() {
  base::HttpCall call = base::httpGet(nodeSettingsRoute, catalog::listTimeout, catalog::maxAnswer);
  std::vector<cluster::Node> others = otherNodesOf(context_);
  const std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(context_.engine, std::move(others), std::move(call));
  const SharedSettings settings = stored();
  const int64_t now = base::unixTime();
  api::ClusterSettings all;
  all.settings = describeSharedSettings();
  for (api::ClusterSetting& each : all.settings) {
    if (settings.at(now).contains(each.name)) each.value = settings.at(now).at(each.name);
  }
  if (settings.isPending(now)) {
    all.pending = {changedSettings(settings.previous, settings.values), settings.revertsAt};
  } else if (settings.revertsAt != 0) {
    all.warnings.push_back("this change was not confirmed, and has been reverted: " +
                           changesText(settings.previous, settings.values));
  }
  addNodeState(all, ownNameIn(context_), state());
  for (const catalog::NodeReply& each : replies) {
    if (each.status == 200) addNodeState(all, each.node.name, each.body);
    if (each.status != 200)
      all.warnings.push_back(
          ("the settings of node " + each.node.name).append(" are unknown: ").append(each.why()));
  }
  co_return all;
}

base::Task<> ClusterSettings::replace(SharedSettings current, SharedSettings next) {
  auto change = [&](std::optional<SharedSettings>& settings) {
    if (encodeSharedSettings(settings.value_or(SharedSettings())) != encodeSharedSettings(current))
      throw base::ApiError(409, "someone else has changed the settings meanwhile; try again");
    settings = next;
    return true;
  };
  co_await context_.whole.store.update(sharedSettingsKind, "", change);
}

api::TextMap ClusterSettings::confirmed() const {
  const SharedSettings settings = stored();
  return settings.revertsAt == 0 ? settings.values : settings.previous;
}

base::Task<> ClusterSettings::add(api::TextMap values) {
  const SharedSettings current = stored();
  requireNonePending(current);
  const api::TextMap& before = current.at(base::unixTime());
  const SharedSettings next{
      withChanges(before, api::MapChanges(values.begin(), values.end())), {}, 0};
  co_await checkOnAllNodes(before, next.values, false);
  co_await replace(current, next);
}

base::Task<api::Texts> ClusterSettings::restore(storage::SettingsRestore request) {
  api::Texts warnings;
  const std::vector<RestoredSettings> groups = settingsToRestore(request, confirmed());
  for (const RestoredSettings& each : groups) {
    std::string why = each.whyLeftOut;
    try {
      if (why.empty()) co_await add(each.values);
    } catch (const base::ApiError& error) {
      if (error.status() != 400) throw;
      why = error.what();
    }
    warnings.push_back(("the setting " + changesText({}, each.values))
                           .append(why.empty() ? " was restored, and applies to the whole cluster"
                                               : " was not restored: ")
                           .append(why));
  }
  co_return warnings;
}

base::Task<api::ClusterSettings> ClusterSettings::change(const catalog::ApiRequest& request,
                                                         const api::SettingChanges& body) {
  const int64_t confirmWithin = confirmationSeconds(body.confirmWithin);
  const SharedSettings current = stored();
  requireNonePending(current);
  const api::TextMap& before = current.at(base::unixTime());
  const api::TextMap after = withChanges(before, body.changes);
  request.extras.audited["Settings"] = changesText(before, after);
  // No request reverts the change, so this entry records that it can happen.
  if (canLockOut(before, after))
    request.extras.audited["RevertsUnlessConfirmedWithin"] = std::to_string(confirmWithin) + "s";
  co_await checkOnAllNodes(before, after, body.isForced);
  if (!body.isForced) {
    const api::ClusterSettings now = co_await list();
    requireEffect(now, before, after, context_.agent.nodes().size());
  }
  SharedSettings next{after, {}, 0};
  if (canLockOut(before, after)) next = {after, before, base::unixTime() + confirmWithin};
  co_await replace(current, next);
  api::ClusterSettings all = co_await list();
  const api::Texts changed = changedSettings(before, after);
  if (keepsFormerWebPort(before, after))
    all.warnings.push_back("web_url is still " + after.at("web_url") +
                           ", so invitations and sign-ins lead to the former port");
  for (const api::ClusterSetting& each : all.settings) {
    if (each.name == "web_listen" && each.value.value_or("").empty() && each.overrides.empty() &&
        after.contains("web_url") && std::ranges::contains(changed, "web_url"))
      all.warnings.emplace_back("web_url has no effect until you set web_listen");
    for (const auto& [node, value] : each.overrides) {
      if (!std::ranges::contains(changed, each.name) || value == each.value) continue;
      std::string& warning = all.warnings.emplace_back("node " + node);
      warning.append(" keeps ").append(each.name).append(" at \"").append(value);
      warning.append("\" from its own file or flags; remove it there, and reload droverd");
    }
  }
  co_return all;
}

base::Task<api::ClusterSettings> ClusterSettings::endPending(const catalog::ApiRequest& request,
                                                             bool isKept) {
  auto end = [&](std::optional<SharedSettings>& settings) {
    if (!settings || !settings->isPending(base::unixTime()))
      throw base::ApiError(409, settings && settings->revertsAt != 0
                                    ? "the change has been reverted, because its time was up"
                                    : "no change of the settings is pending");
    request.extras.audited["Settings"] = isKept ? changesText(settings->previous, settings->values)
                                                : changesText(settings->values, settings->previous);
    settings = SharedSettings{isKept ? settings->values : settings->previous, {}, 0};
    return true;
  };
  co_await context_.whole.store.update(sharedSettingsKind, "", end);
  co_return co_await list();
}

}  // namespace proxy
