#include "ingress/health/local_health.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/json.h"
#include "base/wall_clock.h"
#include "labels/health_labels.h"

namespace health {
namespace {

using base::milliseconds;

// A pass visits every checked container, so changes of single ones are collected for this long.
constexpr milliseconds healthBatch(500);
// The engine inspects under the container's lock, which a start may hold for a while.
constexpr milliseconds inspectAgain(1'000);

constexpr size_t maxInspecting = 16;

// Every label about health has this in its key, so others need no parsing.
constexpr std::string_view hint = "health";

// For how long it is still in its start period.
milliseconds leftToStart(const Target& target) {
  auto left =
      std::chrono::nanoseconds(target.check.run) + target.how.startPeriod - base::wallTime();
  return std::clamp(std::chrono::duration_cast<milliseconds>(left), milliseconds(0),
                    target.how.startPeriod);
}

bool asksForCheck(const rapidjson::Value* labels) {
  if (!labels || !labels->IsObject()) return false;
  for (const auto& each : labels->GetObject()) {
    if (labels::asksForCheck(base::asText(each.name))) return true;
  }
  return false;
}

}  // namespace

LocalHealth::LocalHealth(Parts parts)
    : parts_(std::move(parts)),
      soon_(parts_.loop),
      controller_(parts_, {.name = "health"}, [this] { reconcile(); }) {
  parts_.lists.onHealth([this](const docker::ListedContainer& entry) { return healthOf(entry); });
  parts_.state.listen({[this] {
                         if (isIn_) controller_.spawn(beginAll());
                       },
                       [this](std::string_view json) {
                         if (isIn_) event(json);
                       },
                       nullptr});
}

void LocalHealth::follow(catalog::RecordFeed& feed) {
  auto doubt = [this](const std::string& container) {
    if (!own_.contains(container)) return;
    doubtful_.insert(container);
    // What told of it may be in the middle of something.
    soon_.start(milliseconds(0), [this] {
      for (const std::string& each : std::exchange(doubtful_, {})) judge(each);
    });
  };
  feed.on(observationKind,
          {[doubt](const auto& record) { doubt(record.name); },
           [doubt](const cluster::NodeId&, const std::string& name) { doubt(name); }});
  feed.onMembership({[this](const cluster::Endpoint&) {
                       isIn_ = true;
                       controller_.spawn(beginAll());
                     },
                     [this] {
                       isIn_ = false;
                       soon_.stop();
                       toInspect_.clear();
                       inspecting_ = 0;
                       for (const auto& [id, own] : std::exchange(own_, {}))
                         parts_.lists.setHealth(id, "");
                     }});
}

// Of one that runs and is not known yet it will be known in a moment.
std::string LocalHealth::healthOf(const docker::ListedContainer& entry) const {
  if (!isIn_ || entry.state != "running") return {};
  auto own = own_.find(entry.id);
  if (own != own_.end())
    return own->second.isChecked ? std::string(nameOf(own->second.verdict)) : std::string();
  bool asks = std::any_of(entry.labels.begin(), entry.labels.end(), [](std::string_view label) {
    return labels::asksForCheck(label.substr(0, label.find('=')));
  });
  return asks ? std::string(nameOf(Verdict::starting)) : std::string();
}

void LocalHealth::event(std::string_view text) {
  bool mayConcernUs = text.find(hint) != text.npos || text.find("\"network\"") != text.npos;
  if (!mayConcernUs) return;
  const rapidjson::Document json = base::parseJson(text);
  std::string_view type = base::text(json, "Type"), action = base::text(json, "Action");
  const rapidjson::Value* actor = base::member(json, "Actor");
  const rapidjson::Value* attributes = actor ? base::member(*actor, "Attributes") : nullptr;
  if (!attributes) return;
  std::string container(type == "network" ? base::text(*attributes, "container")
                                          : base::text(*actor, "ID"));
  // Another address, of one that runs.
  if (type == "network" && own_.contains(container)) begin(container);
  if (type != "container") return;
  if ((action == "start" || action == "unpause") && asksForCheck(attributes)) begin(container);
  if (action == "die" || action == "pause" || action == "destroy") end(container);
}

// What runs already.
base::Task<> LocalHealth::beginAll() {
  std::optional<std::vector<docker::ContainerTable::Plain>> entries =
      co_await parts_.lists.entries();
  if (!entries || !isIn_) co_return;
  for (const docker::ContainerTable::Plain& each : *entries) {
    if (!each.running || each.json.find(hint) == std::string::npos) continue;
    const rapidjson::Document entry = base::parseJson(each.json);
    if (asksForCheck(base::member(entry, "Labels"))) begin(each.id);
  }
}

void LocalHealth::begin(const std::string& container) {
  Own& own = own_[container];
  own.attempt = ++attempts_;
  inspectSoon(container, own.attempt);
}

// There may be thousands when we start.
void LocalHealth::inspectSoon(std::string container, uint64_t attempt) {
  toInspect_.emplace_back(std::move(container), attempt);
  if (inspecting_ < maxInspecting) controller_.spawn(inspectAll());
}

base::Task<> LocalHealth::inspectAll() {
  inspecting_++;
  while (!toInspect_.empty()) {
    std::pair<std::string, uint64_t> next = std::move(toInspect_.front());
    toInspect_.pop_front();
    co_await prepare(std::move(next.first), next.second);
  }
  inspecting_--;
}

base::Task<> LocalHealth::inspectLater(std::string container, uint64_t attempt) {
  co_await base::sleepFor(parts_.loop, inspectAgain);
  inspectSoon(std::move(container), attempt);
}

void LocalHealth::end(const std::string& container) {
  if (own_.erase(container) > 0) parts_.records.erase(std::string(checkKind.prefix) + container);
}

base::Task<> LocalHealth::prepare(std::string container, uint64_t attempt) {
  auto current = [&]() -> Own* {
    auto own = own_.find(container);
    return own != own_.end() && own->second.attempt == attempt ? &own->second : nullptr;
  };
  const cluster::Node here = catalog::NodeClient::here();
  if (!current()) co_return;
  catalog::NodeReply reply = co_await parts_.nodeClient.inspect(here, container);
  if (reply.status != 200 && reply.status != 404) {
    if (current()) controller_.spawn(inspectLater(std::move(container), attempt));
    co_return;
  }
  std::optional<Target> target = targetOf(reply.body);
  if (target) target->check.address = co_await parts_.nodeClient.addressOf(reply.body);
  Own* own = current();
  if (!own) co_return;
  own->isChecked = target.has_value();
  if (!target) {
    parts_.lists.setHealth(container, "");
    co_return;
  }
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.self && !parts_.hasMesh)
      target->check.publishedPort = publishedPortOf(reply.body, target->how.port, each.address);
  }
  bool isNewRun = own->target.check.run != target->check.run;
  own->target = std::move(*target);
  if (isNewRun) {
    // One that ran long before we came is taken for healthy until somebody has looked.
    milliseconds left = leftToStart(own->target);
    own->verdict = left.count() > 0 ? Verdict::starting : Verdict::healthy;
    own->startsUntil = parts_.loop.now() + left;
  }
  haveChecked(container, *own);
  controller_.wakeAfter(healthBatch);
  parts_.lists.setHealth(container, std::string(nameOf(own->verdict)));
}

// By whom depends on who is there.
void LocalHealth::haveChecked(const std::string& container, Own& own) {
  Check& check = own.target.check;
  uint16_t meshPort = parts_.meshPortOf(container, own.target.how.port);
  size_t wanted = meshPort || check.publishedPort ? own.target.how.observers : 1;
  std::vector<cluster::NodeId> observers = observersOf(container, parts_.nodes.self(), up_, wanted);
  if (observers == check.observers && meshPort == check.meshPort) return;
  check.observers = std::move(observers);
  check.meshPort = meshPort;
  parts_.records.put(std::string(checkKind.prefix) + container, encode(own.target.check));
}

void LocalHealth::meshPortsChanged() {
  if (!own_.empty()) controller_.wakeAfter(healthBatch);
}

void LocalHealth::reconcile() {
  std::vector<cluster::NodeId> up;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.up) up.push_back(each.id);
  }
  bool isOther = up != up_;
  up_ = std::move(up);
  for (auto& [id, own] : own_) {
    const Check& check = own.target.check;
    bool isMoved = check.meshPort != parts_.meshPortOf(id, own.target.how.port);
    if ((isOther || isMoved) && check.run) haveChecked(id, own);
    judge(id);
    if (parts_.loop.now() < own.startsUntil)
      controller_.wakeAt(std::max(own.startsUntil, parts_.loop.now() + healthBatch));
  }
}

void LocalHealth::judge(const std::string& container) {
  auto known = own_.find(container);
  if (known == own_.end() || known->second.target.check.run == 0) return;
  Own& own = known->second;
  const Observations::ByNode& told = parts_.observations.of(container);
  std::vector<Vote> votes;
  size_t living = 0;
  for (const cluster::NodeId& each : own.target.check.observers) {
    if (std::find(up_.begin(), up_.end(), each) == up_.end()) continue;
    living++;
    auto observation = told.find(each);
    if (observation != told.end() && observation->second.run == own.target.check.run)
      votes.emplace_back(observation->second.isWell);
  }
  bool mayStart = parts_.loop.now() < own.startsUntil;
  Verdict verdict = verdictOf(own.verdict, votes, living, mayStart);
  if (verdict == own.verdict) return;
  own.verdict = verdict;
  parts_.lists.setHealth(container, std::string(nameOf(verdict)));
  tell(container, own);
}

void LocalHealth::tell(const std::string& container, const Own& own) const {
  std::string why;
  for (const auto& [node, observation] : parts_.observations.of(container)) {
    if (!observation.isWell && !observation.findings.empty())
      why = observation.findings.back().said;
  }
  bool isWell = own.verdict == Verdict::healthy;
  if (isWell) {
    parts_.log.info("container is healthy", {{"container", container}, {"name", own.target.name}});
  } else {
    parts_.log.warn("container is unhealthy",
                    {{"container", container}, {"name", own.target.name}, {"reason", why}});
  }
}

}  // namespace health
