// How an agent comes into a cluster, out of it, and back into it after a restart.

#include "base/json.h"
#include "base/rfc3339.h"
#include "cluster/agent/admission.h"
#include "cluster/agent/agent.h"
#include "cluster/agent/joining.h"
#include "cluster/agent/running.h"
#include "cluster/agent/value_seal.h"
#include "cluster/ca/draw.h"
#include "cluster/ca/join_token.h"
#include "cluster/environment_keys.h"
#include "cluster/wire_version.h"

namespace cluster {
namespace {

// So that all hear that we leave.
constexpr base::milliseconds farewell(1'000);
constexpr base::milliseconds comeBackEvery(1'000);
// Without us the others are to have a majority, if they can agree to that in time.
constexpr base::milliseconds stopCountingWithin(3'000);
constexpr base::milliseconds lookAgainAfter(10);

// True for as long as it lives.
struct Busy {
  explicit Busy(bool& flag) : flag(flag) { flag = true; }
  ~Busy() { flag = false; }
  bool& flag;
};

// The setting node_labels chooses the environment only when the node enters a cluster, so the
// choice is stored then. The other labels of the setting apply at every start.
void storeEnvironment(Store::Change& change, const std::map<std::string, std::string>& labels) {
  if (const auto label = labels.find(std::string(environmentLabel)); label != labels.end())
    change.labels.emplace().insert(*label);
}

}  // namespace

void Agent::begin(AgentListener& listener) {
  listener_ = &listener;
  try {
    comeBack();
  } catch (const StoreUnwritable& failed) {
    isLocked_ = dynamic_cast<const StoreLocked*>(&failed) != nullptr;
    comeBackLater(failed.what());
  }
}

// Others may hold us to what we say, so nothing is said before the disk takes it. And who has an
// identity must not get another one because it cannot be read.
void Agent::comeBackLater(const std::string& why) {
  if (why != waitsForStore_)
    log_.error("running as a standalone host until the cluster state is available",
               {{"reason", why}});
  waitsForStore_ = why;
  comeBackTimer_.start(comeBackEvery, [this] { comeBackNow(); });
}

void Agent::comeBackNow() {
  comeBackTimer_.stop();
  std::string again;
  std::string before = std::exchange(waitsForStore_, {});  // who hears that we are back asks us
  bool wasLocked = std::exchange(isLocked_, false);
  try {
    comeBack();
  } catch (const std::exception& failed) {
    again = failed.what();
    isLocked_ = dynamic_cast<const StoreLocked*>(&failed) != nullptr;
    waitsForStore_ = std::move(before);
  }
  if (!again.empty()) return comeBackLater(again);
  log_.info(wasLocked ? "state is unlocked" : "state directory is writable again");
}

void Agent::refuseWhileWaiting() const {
  if (isLocked_) throw base::ApiError(503, waitsForStore_);
  if (!waitsForStore_.empty())
    throw base::ApiError(
        503, waitsForStore_ +
                 "; this host is not part of a swarm until the state directory is writable");
}

void Agent::unlock(std::string_view key) {
  if (!isLocked_) throw base::ApiError(409, "swarm is not locked");
  if (!store_.unlock(key))
    throw base::ApiError(401, "swarm cannot be unlocked: invalid key provided");
  comeBackNow();
}

void Agent::comeBack() {
  Saved saved = store_.load();
  removed_.insert(saved.removed.begin(), saved.removed.end());
  if (!saved.availability.empty()) record_.availability = saved.availability;
  record_.labels = saved.labels;
  record_.labels.insert(options_.labels.begin(), options_.labels.end());
  if (saved.config.empty()) return;
  if (const std::string label(environmentLabel); !saved.labels.contains(label))
    record_.labels.erase(label);
  std::optional<ClusterConfig> config = decodeConfig(saved.config);
  std::optional<NodeAddresses> addresses = decodeNodeAddresses(saved.addresses);
  if (!config || !addresses) throw StoreError("the cluster's configuration on disk is damaged");
  std::vector<Member> members;
  for (const Seed& seed : saved.members) {
    // The list of members may have been saved before the removal.
    if (removed_.contains(seed.id)) continue;
    Member member;
    member.id = seed.id;
    member.name = seed.name;
    member.gossip = seed.gossip;
    member.apiPort = seed.apiPort;
    member.wireVersion = wireVersion;
    members.push_back(std::move(member));
  }
  bool hadLife = !members.empty();
  enter(std::move(*config), saved.certificate, std::move(saved.key), members, *addresses, hadLife);
}

void Agent::enter(ClusterConfig config, const std::string& certificate, Secret key,
                  const std::vector<Member>& members, const NodeAddresses& addresses,
                  bool hadLife) {
  Saved saved = store_.load();
  Slots objects = keptObjects();
  uint64_t session = store_.beginSession();
  uint64_t version = firstVersion(store_.reserve(versionBlock), instantNow());
  std::unique_ptr<Running> fresh =
      std::make_unique<Running>(*this, std::move(config), saved.node, addresses, session, version);
  fresh->trust->update(fresh->config, certificate, std::move(key), addresses.advertise,
                       options_.name, wallNow());
  fresh->seal.setKeys(secrets(fresh->config.gossipKeys));
  Store::Change change;
  change.config = encode(fresh->config);
  change.unlockKey = fresh->config.unlockKey;
  change.addresses = encode(addresses);
  change.certificate = fresh->trust->certificate();
  change.key = &fresh->trust->key();
  change.availability = record_.availability;
  change.members.emplace();
  for (const Member& each : members)
    change.members->push_back({each.id, each.name, each.gossip, each.apiPort});
  store_.save(change);

  running_ = std::move(fresh);
  nodesRevision_++;
  Running& run = *running_;
  record_.joinedAt = addresses.joinedAt;
  record_.configSerial = run.config.serial;
  record_.issuer = run.trust->issuer();
  record_.droverVersion = options_.droverVersion;
  record_.hostname = options_.name;
  run.claims.start(run.now(), hadLife, &run.grantLog);
  run.objects.start(run.now(), std::move(objects), &run);
  run.membership.start(run.now(), members);
  run.membersChanged();
  run.put(std::string(wireRecord), std::to_string(wireVersion));
  publishNode();
  try {
    if (listener_) listener_->entered(addresses.listen);
  } catch (const std::exception&) {
    running_.reset();
    nodesRevision_++;
    throw;
  }
  log_.info("node is a cluster member", {{"cluster", run.config.id},
                                         {"node", run.self.text()},
                                         {"address", addresses.advertise.text()}});
  keepFresh();
  if (!members.empty()) run.syncObjects();
  run.runDeferred();
}

void Agent::stop() {
  std::unique_ptr<Running> last = std::move(running_);
  nodesRevision_++;
  rotation_ = {};
  for (const auto& each : last->claimsPending) each->decide({});
  for (const auto& each : last->editsPending) each->decide({EditResult::Verdict::unknown, 0, {}});
  if (listener_) listener_->exited();
}

// What a failed init or join left on the disk; a disk that takes no writing took none of it before.
void Agent::undoEntering() {
  saving_.forget();
  try {
    store_.forget();
  } catch (const StoreError& failed) {
    log_.error("cannot erase the state", {{"reason", failed.what()}});
  }
}

std::string Agent::dataPathAddress() const {
  return running_ ? running_->addresses.dataPath : std::string();
}

NodeId Agent::init(NodeAddresses addresses, ClusterOptions options,
                   const std::string& availability) {
  refuseWhileWaiting();
  if (running_)
    throw base::ApiError(503,
                         "This node is already part of a swarm. Use \"docker swarm leave\" to "
                         "leave this swarm and join another one.");
  if (busy_) throw base::ApiError(503, "This node is already joining a swarm.");
  NodeId self = drawNodeId();
  ClusterConfig config;
  config.id = drawNodeId().text();
  config.serial = 1;
  config.writer = self;
  config.createdAt = config.updatedAt = base::rfc3339Now();
  config.options = std::move(options);
  if (isLocking(config)) config.unlockKey = Secret::random(valueKeySize).reveal();
  Credentials authority = makeAuthority(wallNow());
  config.authorities = {authority.certificate};
  config.authorityKey = authority.key.reveal();
  config.gossipKeys = {std::string(Secret::random(PacketSeal::keySize).reveal())};
  config.workerSecret = makeTokenSecret().reveal();
  config.managerSecret = makeTokenSecret().reveal();
  record_.availability = availability;
  addresses.joinedAt = config.createdAt;
  conditions_.clear();
  Store::Change change;
  change.node = self;
  storeEnvironment(change, record_.labels);
  store_.save(change);
  try {
    enter(std::move(config), {}, makeKey(), {}, addresses, false);
  } catch (const std::exception&) {
    undoEntering();
    throw;
  }
  running_->put(std::string(configKey), encode(running_->config), true);
  running_->objects.found();
  running_->runDeferred();
  return self;
}

base::Task<> Agent::join(NodeAddresses addresses, std::vector<std::string> remotes,
                         std::string token, std::string availability) {
  refuseWhileWaiting();
  if (running_)
    throw base::ApiError(503,
                         "This node is already part of a swarm. Use \"docker swarm leave\" to "
                         "leave this swarm and join another one.");
  if (busy_) throw base::ApiError(503, "This node is already joining a swarm.");
  ParsedToken parsed = parseJoinToken(token);
  if (!parsed.token) throw base::ApiError(400, "invalid join token: " + parsed.why);
  if (remotes.empty()) throw base::ApiError(400, "at least one RemoteAddr is required to join");
  Busy busy(busy_);
  std::string why;
  int status = 503;
  for (const std::string& remote : remotes) {
    try {
      co_await joinBy(addresses, remote, token, availability);
      co_return;
    } catch (const base::ApiError& refused) {
      why = refused.what();
      status = refused.status();
    } catch (const std::exception& failed) {
      why = remote + ": " + failed.what();
    }
  }
  throw base::ApiError(status, why);
}

base::Task<> Agent::joinBy(const NodeAddresses& addresses, const std::string& remote,
                           const std::string& token, const std::string& availability) {
  JoinAttempt attempt{remote, token, options_.name, addresses, options_.gossipPort};
  Joined joined = co_await askToJoin(loop_, std::move(attempt));
  joined.addresses.joinedAt = base::rfc3339Now();
  removed_ = std::move(joined.admission.removed);
  record_.availability = availability;
  conditions_.clear();
  Store::Change change;
  change.node = joined.self;
  for (auto& [key, value] : joined.admission.labels) record_.labels[key] = std::move(value);
  storeEnvironment(change, record_.labels);
  if (!joined.admission.labels.empty()) change.labels = record_.labels;
  change.removed.emplace(removed_.begin(), removed_.end());
  store_.save(change);
  try {
    const RememberedEnvironments::Ids& environments = joined.admission.environments;
    RememberedEnvironments(options_.stateDir).replace(environments, !environments.empty());
    enter(std::move(joined.admission.config), joined.admission.certificate, std::move(joined.key),
          joined.admission.members, joined.addresses, false);
  } catch (const std::exception&) {
    undoEntering();
    throw;
  }
  // The client's next request may need a network, a secret or the node's environment.
  while (!hasTriedToSync()) co_await base::sleepFor(loop_, lookAgainAfter);
}

base::Task<> Agent::stopCounting() {
  Running& run = running();
  if (run.objects.voters().size() < 2) co_return;
  run.objects.leave(run.now());
  run.runDeferred();
  Time end = run.now() + stopCountingWithin;
  while (!run.objects.hasLeft() && run.now() < end) co_await base::sleepFor(loop_, lookAgainAfter);
}

base::Task<> Agent::leave() {
  if (isLocked_) {
    comeBackTimer_.stop();
    waitsForStore_.clear();
    isLocked_ = false;
    forget();
    co_return;
  }
  Running& run = running();
  if (busy_) throw base::ApiError(503, "This node is already leaving the swarm.");
  busy_ = true;
  co_await stopCounting();
  run.membership.leave(run.now());
  run.runDeferred();
  co_await base::sleepFor(loop_, farewell);
  busy_ = false;
  log_.info("left the cluster", {{"cluster", run.config.id}});
  stop();
  forget();
}

void Agent::forget() {
  removed_.clear();
  record_ = NodeRecord();
  record_.labels = options_.labels;
  conditions_.clear();
  saving_.forget();
  store_.forget();
  GrantLog(options_.stateDir).remove();
  RememberedEnvironments(options_.stateDir).replace({}, false);
}

std::string Agent::describe() const {
  return encodeCluster(running().config.id);
}

}  // namespace cluster
