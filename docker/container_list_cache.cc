#include "docker/container_list_cache.h"

#include <chrono>

#include "base/fault.h"
#include "base/json.h"
#include "base/offload.h"
#include "base/url.h"
#include "base/wall_clock.h"
#include "docker/list_query.h"
#include "docker/merge_json.h"
#include "docker/socket_mounts.h"
#include "docker/version.h"

namespace docker {
namespace {

using base::member;
using base::text;

constexpr base::milliseconds listTimeout(30'000);
// For how long after an event the engine's list may still show what was before.
constexpr base::milliseconds settleTime(1000);
// After a refresh that failed, for so long the engine is asked in the client's words instead.
constexpr base::milliseconds pauseAfterFailure(5'000);
// Whatever events tell, the whole list is compared with the engine's this often.
constexpr base::milliseconds compareEvery(60'000);

// Events that come often and change nothing that a list shows.
bool isSilent(std::string_view action) {
  for (std::string_view prefix : {"exec_", "attach", "detach", "resize", "top", "copy", "export",
                                  "archive-path", "extract-to-dir"}) {
    if (action.starts_with(prefix)) return true;
  }
  return false;
}

// The Id in the answer to a create.
std::string createdId(std::string_view body) {
  rapidjson::Document document;
  document.Parse(body.data(), body.size());
  return std::string(text(document, "Id"));
}

std::string withEditedEntries(std::string list, const std::function<void(std::string&)>& edit) {
  const std::optional<std::vector<std::string_view>> entries = jsonElements(list);
  if (!entries) return list;
  std::string edited = "[";
  for (std::string_view each : *entries) {
    std::string entry(each);
    edit(entry);
    edited.append(edited.size() > 1 ? "," : "").append(entry);
  }
  return edited + "]\n";
}

}  // namespace

ContainerListCache::ContainerListCache(base::Loop& loop, Engine& engine, EngineState& state,
                                       base::Log& log, size_t maxBody)
    : loop_(loop),
      engine_(engine),
      state_(state),
      log_(log),
      maxBody_(maxBody),
      inspections_(loop, engine, maxBody),
      background_(base::tellFaults(log, "container lists")) {
  state_.listen({[this] {
                   cache_.clear();
                   retryAt_ = {};
                   if (!refreshing_) background_.spawn(refresh());
                   if (changed_) changed_(Effect::containers);
                 },
                 [this](std::string_view json) { event(json); },
                 [this] {
                   cache_.clear();
                   inspections_.clear();
                   if (changed_) changed_(Effect::containers);
                 }});
  inspections_.onRecovered([this](const std::string& id) {
    cache_.changed(id, ++tick_, settled());
    if (changed_) changed_(Effect::container);
  });
}

base::Time ContainerListCache::settled() const {
  return loop_.now() + settleTime;
}

void ContainerListCache::event(std::string_view json) {
  rapidjson::Document document;
  document.Parse<rapidjson::kParseIterativeFlag>(json.data(), json.size());
  std::string_view type = text(document, "Type");
  std::string_view action = text(document, "Action");
  if (type == "volume" || (type == "container" && isSilent(action))) return;
  if (changed_) changed_(Effect::container);
  tick_++;
  if (!document.IsObject()) {
    cache_.allChanged(tick_, settled());
    return;
  }
  const rapidjson::Value* actor = member(document, "Actor");
  if (type == "container" && actor) {
    inspections_.changed(text(*actor, "ID"));
    bool names = action == "rename" || action == "destroy" || action == "create";
    if (names) {
      cache_.namesChanged(text(*actor, "ID"), tick_, settled());
    } else {
      cache_.changed(text(*actor, "ID"), tick_, settled());
    }
    return;
  }
  if (type == "network" && actor) {
    const rapidjson::Value* attributes = member(*actor, "Attributes");
    std::string_view container = attributes ? text(*attributes, "container") : "";
    if (!container.empty()) cache_.changed(container, tick_, settled());
    return;
  }
  if (type == "image") cache_.allChanged(tick_, {});  // names of images stand in the list
}

void ContainerListCache::mark(Effect effect, std::string_view object) {
  if (effect == Effect::none) return;
  if (changed_) changed_(effect);
  tick_++;
  if (effect == Effect::container || effect == Effect::stop) {
    if (std::optional<std::string> id = cache_.resolve(object)) inspections_.changed(*id);
    cache_.namesChanged(object, tick_, settled());
  } else {
    cache_.allChanged(tick_, {});
  }
}

ContainerListCache::Change::Change(ContainerListCache& lists, Effect effect,
                                   std::string_view object)
    : lists_(lists), effect_(effect), object_(object) {}

ContainerListCache::Change::~Change() {
  if (effect_ != Effect::create) lists_.mark(effect_, object_);
}

void ContainerListCache::Change::answered(int status, std::string_view body) {
  if (effect_ == Effect::create) {
    std::string id = status == 201 ? createdId(body) : std::string();
    if (id.empty()) {
      lists_.mark(Effect::containers, {});
    } else {
      lists_.mark(Effect::container, id);
    }
  } else {
    lists_.mark(effect_, object_);
  }
}

base::Task<std::optional<RenderedList>> ContainerListCache::answer(std::string_view version,
                                                                   std::string_view query,
                                                                   bool withTimes) {
  if (!understands(version)) co_return std::nullopt;
  std::optional<ListQuery> parsed = parseListQuery(query);
  if (!parsed) co_return std::nullopt;
  bool fresh = co_await makeFresh();
  if (!fresh) co_return std::nullopt;
  co_return kept_.render(cache_, query, *parsed, base::wallTime().count(),
                         listForm(version, withTimes));
}

base::Task<base::HttpReply> ContainerListCache::askEngine(std::string target,
                                                          base::milliseconds timeout) {
  std::vector<std::string> healths;
  if (cache_.hasFoundHealth()) healths = widenHealthFilter(target);
  base::HttpReply reply =
      co_await engine_.call(base::httpGet(std::move(target), timeout, maxBody_));
  if (reply.status != 200) co_return reply;
  // The engine's list has only the second of each creation, which is too coarse to merge by.
  co_await makeFresh();
  reply.body = maskedList(std::move(reply.body), state_.pauseMasks());
  reply.body = cache_.withHealth(std::move(reply.body), healths, true);
  if (listed_) reply.body = withEditedEntries(std::move(reply.body), listed_);
  co_return reply;
}

// Whether the engine is there, and serves this version.
bool ContainerListCache::understands(std::string_view version) const {
  const EngineFacts* facts = state_.facts();
  return facts && (version.empty() || (!isOlderVersion(version, facts->minApiVersion) &&
                                       !isOlderVersion(facts->apiVersion, version)));
}

bool ContainerListCache::isStill(std::string_view version, std::string_view query,
                                 std::string_view tag) {
  return understands(version) && isFresh() &&
         kept_.isStill(cache_, query, base::wallTime().count(), listForm(version, true), tag);
}

// Whether the cache knows all that is true now, without asking the engine.
bool ContainerListCache::isFresh() {
  if (loop_.now() < retryAt_ || loop_.now() > fullAt_ + compareEvery) return false;
  return cache_.need(++tick_, loop_.now()).none();
}

base::Task<std::optional<std::vector<ContainerTable::Plain>>> ContainerListCache::entries() {
  bool fresh = co_await makeFresh();
  if (!fresh) co_return std::nullopt;
  co_return cache_.plain();
}

void ContainerListCache::setHealth(std::string_view id, const std::string& health) {
  if (cache_.setHealth(id, health) && changed_) changed_(Effect::container);
}

base::Task<> ContainerListCache::inspect(std::vector<std::string> ids) {
  co_await inspections_.of(std::move(ids));
}

// Waits until the cache knows all that was true when this was called. False if the engine does not
// answer.
base::Task<bool> ContainerListCache::makeFresh() {
  if (!state_.facts() || loop_.now() < retryAt_) co_return false;
  Tick question = ++tick_;
  if (loop_.now() > fullAt_ + compareEvery) cache_.allChanged(question, {});
  for (;;) {
    ContainerTable::Need need = cache_.need(question, loop_.now());
    if (need.none()) break;
    if (!refreshing_) background_.spawn(refresh());
    if (refreshing_) co_await refreshed_.wait();
    if (loop_.now() < retryAt_ || !state_.facts()) co_return false;
  }
  co_return true;
}

// Asks the engine for what is missing. Runs in the background, since several clients may wait for
// the same and each may go away.
base::Task<> ContainerListCache::refresh() {
  refreshing_ = true;
  try {
    ContainerTable::Need need = cache_.need(++tick_, loop_.now());
    co_await refreshOnce(std::move(need));
  } catch (const std::exception& wrong) {
    retryAt_ = loop_.now() + pauseAfterFailure;
    log_.debug("failed to refresh the container list", {{"reason", wrong.what()}});
  }
  refreshing_ = false;
  refreshed_.fire();
}

base::Task<> ContainerListCache::refreshOnce(ContainerTable::Need need, bool mayRepeat) {
  ContainerTable::Fresh fresh;
  fresh.tick = ++tick_;
  fresh.now = loop_.now();
  fresh.need = std::move(need);
  std::string target = "/containers/json?all=1";
  if (fresh.need.all) {
    fullAt_ = loop_.now();
  } else {
    std::string filter = "{\"id\":[";
    for (const std::string& id : fresh.need.ids) {
      if (filter.back() != '[') filter.push_back(',');
      filter.append("\"").append(id).append("\"");
    }
    target += "&filters=" + base::encodeQueryValue(filter + "]}");
  }
  PauseMasks masks = state_.pauseMasks();
  fresh.asked = base::wallTime().count();
  base::HttpReply reply = co_await engine_.call(base::httpGet(target, listTimeout, maxBody_));
  fresh.answered = base::wallTime().count();
  std::optional<std::vector<ListedContainer>> listed;
  for (const auto& [id, mask] : state_.pauseMasks()) {
    if (mask.isPaused) masks[id] = mask;
  }
  reply.body = maskedList(withGivenSockets(std::move(reply.body)), masks);
  bool isLong = reply.body.size() >= longAnswer;
  if (reply.status == 200 && isLong) {
    auto work = [body = std::move(reply.body)] { return parseList(body); };
    listed = co_await base::offload(loop_, std::move(work));
  } else if (reply.status == 200) {
    listed = parseList(reply.body);
  }
  if (!listed) throw base::StreamError("cannot parse the engine's container list");
  fresh.listed = std::move(*listed);
  for (ListedContainer& each : fresh.listed) {
    if (listed_) listed_(each.json);
  }
  std::vector<std::string> wanted = cache_.toInspect(fresh);
  if (isLong) co_await loop_.nextTurn();
  fresh.times = co_await inspections_.of(wanted);
  for (auto& [id, times] : fresh.times) {
    const auto mask = state_.pauseMasks().find(id);
    if (mask != state_.pauseMasks().end() && !mask->second.health.empty())
      times.health = mask->second.health;
  }
  if (mayRepeat && fresh.isOutdated()) co_return co_await refreshOnce(std::move(fresh.need), false);
  for (std::string& id : wanted) {
    if (!fresh.times.contains(id)) fresh.withheld.insert(std::move(id));
  }
  for (ListedContainer& each : fresh.listed) {
    if (health_) each.health = health_(each);
  }
  cache_.take(std::move(fresh));
  if (isLong) co_await loop_.nextTurn();
}

}  // namespace docker
