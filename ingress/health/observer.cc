#include "ingress/health/observer.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "base/fault.h"
#include "base/hash.h"
#include "base/http_client.h"
#include "base/json.h"
#include "base/wall_clock.h"
#include "cluster/catalog/node_client.h"
#include "ingress/health/probe.h"
#include "labels/decode.h"

namespace health {
namespace {

using base::milliseconds;

// While it is not sure yet what to think, it asks this often.
constexpr milliseconds unsettledEvery(500);
constexpr int ticksInInterval = 25;
// So many at a time: each has a socket.
constexpr size_t maxUnderWay = 500;
constexpr milliseconds waitForOthers(10);
constexpr milliseconds pingTimeout(1'000), latestWithin(250);
constexpr size_t maxPingAnswer = 4'096;

// Whether it runs for so long that it is no longer about to start.
bool hasStarted(const Check& check, const labels::HealthCheck& how) {
  std::chrono::nanoseconds period = how.startPeriod;
  return static_cast<uint64_t>(base::wallTime().count()) >
         check.run + static_cast<uint64_t>(period.count());
}

// Leaves `seen` as it is unless the node answers.
base::Task<> askObserver(std::shared_ptr<base::HttpClient> node, std::string container,
                         Observation& seen) {
  base::JsonWriter json;
  json.object().member("container", container).endObject();
  base::HttpCall call =
      catalog::changeCall("POST", "/drover/v1/observation", json.text(), latestWithin);
  call.idempotent = true;
  try {
    base::HttpReply reply = co_await node->call(std::move(call));
    seen = decodeObservation(reply.body).value_or(seen);
  } catch (const std::exception&) {
    co_return;
  }
}

}  // namespace

Observer::Watch::Watch(const cluster::NodeId& of, Check asked, labels::HealthCheck kind,
                       bool isKnown, base::Scope::OnFault onFault)
    : owner(of),
      check(std::move(asked)),
      how(std::move(kind)),
      opinion(isKnown),
      task(std::move(onFault)) {}

Observation Observer::Watch::observation() const {
  return {check.run, opinion.isWell().value_or(false), opinion.failedInARow(), findings};
}

Observer::Observer(Parts parts) : parts_(std::move(parts)) {}

void Observer::follow(catalog::RecordFeed& feed) {
  feed.on(checkKind, {[this](const auto& record) { learn(record); },
                      [this](const cluster::NodeId&, const std::string& name) { end(name); }});
  feed.onMembership({[](const cluster::Endpoint&) {}, [this] { watches_.clear(); }});
}

void Observer::learn(const catalog::FedRecord<Check>& record) {
  const std::vector<cluster::NodeId>& observers = record.value.observers;
  bool isOne =
      std::find(observers.begin(), observers.end(), parts_.nodes.self()) != observers.end();
  if (!isOne) return end(record.name);
  auto known = watches_.find(record.name);
  Check check = record.value;
  check.observers.clear();
  if (record.owner == parts_.nodes.self()) check.meshPort = 0;  // we need none
  if (known != watches_.end() && known->second->check == check) return;
  labels::HealthCheck how = labels::decode(check.asked).policy.health;
  if (how.kind == labels::HealthCheck::Kind::none) return end(record.name);
  // One probe of another node's container is too little: the way there may just be coming up.
  bool isKnown = record.owner == parts_.nodes.self() && hasStarted(check, how);
  auto watch = std::make_unique<Watch>(record.owner, std::move(check), std::move(how), isKnown,
                                       base::tellFaults(parts_.log, "health checks"));
  Watch& begun = *watch;
  watches_[record.name] = std::move(watch);
  begun.task.spawn(observe(record.name, begun));
}

void Observer::end(const std::string& container) {
  if (watches_.erase(container) == 0) return;
  parts_.records.erase(std::string(observationKind.prefix) + container);
}

// `container` is copied: the watch may go while this waits, and with it the key.
base::Task<> Observer::observe(const std::string& container, Watch& watch) {
  const std::string id = container;
  // Whoever asked for it is still in the middle of telling.
  co_await parts_.loop.nextTurn();
  for (;;) {
    Finding finding = co_await look(watch);
    bool passed = finding.passed;
    (passed ? counts_.passed : counts_.failed)++;
    bool isOfContainer = passed || watch.opinion.isWell() == false;
    if (!isOfContainer) isOfContainer = co_await reaches(watch.owner);
    if (!isOfContainer) {
      co_await base::sleepFor(parts_.loop, watch.how.interval);
      continue;
    }
    watch.findings.push_back(std::move(finding));
    if (watch.findings.size() > maxFindings) watch.findings.erase(watch.findings.begin());
    if (watch.opinion.take(passed, watch.how, parts_.loop.now())) tell(id, watch);
    milliseconds rest = pause(id, watch);
    co_await base::sleepFor(parts_.loop, rest);
  }
}

std::pair<std::string, uint16_t> Observer::whereToAsk(const Watch& watch) const {
  if (watch.owner == parts_.nodes.self()) return {watch.check.address, watch.how.port};
  if (!watch.check.publishedPort) return {parts_.addressOf(watch.owner), watch.check.meshPort};
  for (cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id == watch.owner) return {std::move(each.address), watch.check.publishedPort};
  }
  return {};
}

base::Task<Finding> Observer::look(const Watch& watch) {
  std::string address;
  uint16_t port = 0;
  std::tie(address, port) = whereToAsk(watch);
  Finding finding;
  finding.at = static_cast<uint64_t>(base::wallTime().count());
  if (address.empty() || port == 0) {
    finding.said = "it is not on a network that probes can reach";
    co_return finding;
  }
  while (underWay_ >= maxUnderWay) co_await base::sleepFor(parts_.loop, waitForOthers);
  struct Turn {
    size_t& underWay;
    explicit Turn(size_t& count) : underWay(count) { underWay++; }
    ~Turn() { underWay--; }
  } turn{underWay_};
  finding.at = static_cast<uint64_t>(base::wallTime().count());
  Probed probed = co_await probe(parts_.loop, watch.how, std::move(address), port);
  finding.took = static_cast<uint64_t>(base::wallTime().count()) - finding.at;
  finding.passed = probed.passed;
  finding.said = std::move(probed.said);
  co_return finding;
}

// A probe that fails on the way to a node says nothing about that node's container.
base::Task<bool> Observer::reaches(cluster::NodeId node) {
  if (node == parts_.nodes.self()) co_return true;
  std::shared_ptr<base::HttpClient> peer;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id == node && each.up) peer = each.http;
  }
  if (!peer) co_return false;
  base::HttpCall ping = base::httpGet("/_ping", pingTimeout, maxPingAnswer);
  try {
    co_await peer->call(std::move(ping));
  } catch (const std::exception&) {
    co_return false;
  }
  co_return true;
}

// A tenth more or less, so that those which began together do not stay so. It ends on a
// tick that a few others share, since waking up costs more than a probe.
milliseconds Observer::pause(const std::string& container, const Watch& watch) {
  milliseconds every = watch.how.interval;
  if (!watch.opinion.isSettled()) every = std::min(every, unsettledEvery);
  uint64_t seed = counts_.passed + counts_.failed;
  auto tenths = static_cast<int64_t>(base::hashOf(container, seed) % 200);
  milliseconds rest = every * (900 + tenths) / 1'000;
  milliseconds tick = std::max(every / ticksInInterval, milliseconds(1));
  return rest + tick / 2 - (parts_.loop.now().time_since_epoch() + rest + tick / 2) % tick;
}

void Observer::tell(const std::string& container, const Watch& watch) {
  parts_.records.put(std::string(observationKind.prefix) + container, encode(watch.observation()));
}

std::optional<Observation> Observer::latest(const std::string& container) const {
  auto watch = watches_.find(container);
  if (watch == watches_.end()) return std::nullopt;
  return watch->second->observation();
}

base::Task<Observations::ByNode> Observer::askLatest(std::string container, cluster::NodeId owner,
                                                     Observations::ByNode told) const {
  if (std::optional<Observation> own = latest(container))
    told[parts_.nodes.self()] = std::move(*own);
  base::Scope asking(base::tellFaults(parts_.log, "health checks"));
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    bool observes = each.id == owner || told.contains(each.id);
    if (observes && each.up && each.http)
      asking.spawn(askObserver(each.http, container, told[each.id]));
  }
  while (!asking.empty()) co_await asking.taskEnded().wait();
  co_return told;
}

}  // namespace health
