#include "workloads/orchestrator/names/name_claims.h"

#include <algorithm>

#include "base/fault.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/ca/join_token.h"
#include "cluster/catalog/claim_holders.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/catalog/leadership.h"

namespace orchestrator {
namespace {

// For how long a name may be held by a create that is under way elsewhere, or by a container that
// is being removed, before we say that it is taken.
constexpr base::milliseconds nameWait(2'000);
// Nobody tells when a claim that was refused ends.
constexpr base::milliseconds nameRetry(30);
// Who is asked towards the end of that still has this long to answer.
constexpr base::milliseconds minAnswer(500);

std::string keyOf(const std::string& name) {
  return std::string(catalog::nameClaims) + name;
}

base::Status inUse(const std::string& name, const std::string& bearer) {
  return {409, "Conflict. The container name \"/" + name + "\" is already in use by " + bearer +
                   ". You have to remove (or rename) that container to be able to reuse that "
                   "name."};
}

base::Status taken(const std::string& name, const std::string& id) {
  return inUse(name, "container \"" + id + "\"");
}

// By a claim, whose holder is nothing that a client could use.
base::Status beingMade(const std::string& name) {
  return inUse(name, "a container that is being created or renamed");
}

}  // namespace

std::string_view withoutSlash(std::string_view name) {
  return name.starts_with('/') ? name.substr(1) : name;
}

std::string inPath(const std::string& object) {
  return base::encodeQueryValue(withoutSlash(object));
}

// ---- one claim

base::Task<base::Status> NameClaims::Claim::take(std::string name, std::string holder) {
  if (name.empty()) co_return base::Status();
  const bool isNew = holder.empty();
  if (isNew) holder = cluster::makeTokenSecret().reveal();
  base::Status refusal = co_await owner_.claim(name, holder);
  if (!refusal.ok()) co_return refusal;
  held_.granted(keyOf(name), std::move(holder));
  if (isNew) refusal = co_await owner_.checkUnrecorded(name);
  if (refusal.ok()) name_ = std::move(name);
  co_return refusal;
}

void NameClaims::Claim::commit(const cluster::NodeId& node, const std::string& object) {
  std::string holder = held_.handOn();
  if (!name_.empty()) owner_.claimed_[name_] = holder;
  owner_.tasks_.spawn(owner_.watch({node, object, name_, std::move(holder)}));
}

void NameClaims::Claim::outcomeUnknown(const cluster::NodeId& node) {
  if (name_.empty()) return;
  owner_.tasks_.spawn(owner_.watch({node, name_, name_, held_.handOn(), false}));
}

// ---- all of them

NameClaims::NameClaims(base::Loop& loop, catalog::NodeClient nodeClient,
                       const cluster::Nodes& nodes, cluster::ClaimService& claims,
                       catalog::Locator& locator, catalog::ContainerIndex& index,
                       scheduler::Scheduler& scheduler, base::Log& log)
    : loop_(loop),
      nodeClient_(nodeClient),
      nodes_(nodes),
      service_(claims),
      locator_(locator),
      index_(index),
      scheduler_(scheduler),
      log_(log),
      tasks_(base::tellFaults(log, "container names")) {}

void NameClaims::expectHere(const std::string& object) {
  tasks_.spawn(watch({nodes_.self(), object, "", ""}));
}

void NameClaims::freed(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    auto claimed = claimed_.find(name);
    if (claimed == claimed_.end()) continue;
    service_.release(keyOf(name), claimed->second);
    claimed_.erase(claimed);
  }
}

void NameClaims::removed(const cluster::NodeId& node, const std::string& id,
                         const std::vector<std::string>& names) {
  index_.remove(node, id);
  freed(names);
}

base::Task<base::Status> NameClaims::keep(std::string name, std::string holder) {
  cluster::ClaimResult result = co_await service_.claim(keyOf(name), std::move(holder));
  if (result.verdict == cluster::ClaimResult::Verdict::granted) co_return base::Status();
  if (result.verdict == cluster::ClaimResult::Verdict::unreachable)
    co_return base::Status::failed("cannot reserve its name: no quorum");
  co_return base::Status::failed("its name was given to another container");
}

// After a restart of all nodes, no record holds a name until its node has read its engine.
base::Task<base::Status> NameClaims::checkUnrecorded(std::string name) {
  const auto isReading = [](const cluster::Node& each) { return each.up && !each.complete; };
  if (std::ranges::none_of(nodes_.nodes(), isReading)) co_return base::Status();
  Bearing bearing = co_await bearerOf(name, nameWait);
  // A container whose inspection hangs has a record by now.
  if (bearing.id.empty() && !index_.named(name).empty())
    bearing = co_await bearerOf(name, minAnswer);
  co_return bearing.id.empty() ? base::Status() : taken(name, bearing.id);
}

base::Task<base::Status> NameClaims::claim(std::string name, std::string holder) {
  base::Time began = loop_.now();
  for (;;) {
    cluster::ClaimResult result = co_await service_.claim(keyOf(name), holder);
    if (result.verdict == cluster::ClaimResult::Verdict::granted) co_return base::Status();
    bool isHeld = result.verdict == cluster::ClaimResult::Verdict::held;
    if (isHeld) {
      base::milliseconds spent = std::min(loop_.now() - began, nameWait - minAnswer);
      Bearing bearing = co_await bearerOf(name, nameWait - spent);
      if (!bearing.id.empty()) co_return taken(name, bearing.id);
      // A container that we made and that went by itself, as those of docker run --rm do.
      if (bearing.isKnown && isClaimed(name, result.holder)) freed({name});
    } else {
      if (!catalog::hasQuorum(nodes_)) {
        log_.warn("container name reserved without quorum", {{"name", name}});
        co_return base::Status();
      }
    }
    if (loop_.now() >= began + (isHeld ? nameWait : catalog::patienceFor(result))) {
      if (isHeld) co_return beingMade(name);
      base::Status refusal{503, "cannot reserve the container name \"/" + name +
                                    "\": no quorum; see \"docker node ls\" and try again"};
      co_return refusal;
    }
    co_await base::sleepFor(loop_, nameRetry);
  }
}

// Until the container's record is there, or the container is gone, which may have been so soon that
// it never had a record: then only this ends that we expect it, and our claim of its name.
base::Task<> NameClaims::watch(NameHolder bearer) {
  base::Time renewed = loop_.now();
  int absences = 0;
  for (int look = 0;; look++) {
    std::optional<cluster::Node> node = locator_.node(bearer.node);
    bool mayChange = look < catalog::recordLooks || (node && node->up);
    base::milliseconds pause = mayChange ? catalog::recordKnown : catalog::recordLate;
    co_await base::sleepFor(loop_, pause);
    if (isRecorded(bearer)) break;
    bool gone = co_await isGone(bearer);
    absences = gone ? absences + 1 : 0;
    if (absences >= (bearer.certain ? 1 : catalog::absencesOfUncertain)) break;
    if (bearer.name.empty()) {
      if (look >= catalog::recordLooks) break;
    } else if (loop_.now() >= renewed + catalog::renewEvery) {
      renewed = loop_.now();
      // One that was lost is seen when it is looked for.
      [[maybe_unused]] base::Status kept = co_await keep(bearer.name, bearer.holder);
    }
  }
  if (!bearer.certain) {
    service_.release(keyOf(bearer.name), bearer.holder);
    co_return;
  }
  index_.unexpect(bearer.node, bearer.object);
  scheduler_.forget(bearer.object);
  if (isClaimed(bearer.name, bearer.holder)) freed({bearer.name});
}

bool NameClaims::isClaimed(const std::string& name, const std::string& holder) const {
  auto claimed = claimed_.find(name);
  return claimed != claimed_.end() && claimed->second == holder;
}

bool NameClaims::isRecorded(const NameHolder& bearer) const {
  const catalog::ContainerIndex::Entry* entry = index_.find(bearer.object).entry;
  if (!entry || entry->second.version == 0) return false;
  const std::vector<std::string>& names = entry->second.names;
  return bearer.name.empty() || std::find(names.begin(), names.end(), bearer.name) != names.end();
}

// Whether the container, or its name, is no more by the word of its engine, or with its node.
base::Task<bool> NameClaims::isGone(NameHolder bearer) {
  std::optional<cluster::Node> node = locator_.node(bearer.node);
  if (!node) co_return true;
  if (!node->up) co_return false;
  catalog::NodeReply reply =
      co_await nodeClient_.inspect(std::move(*node), bearer.object, catalog::lookupTimeout);
  if (reply.status != 200) co_return reply.status == 404;
  rapidjson::Document json = base::parseJson(reply.body);
  co_return !bearer.name.empty() && withoutSlash(base::text(json, "Name")) != bearer.name;
}

base::Task<NameClaims::Bearing> NameClaims::bearerOf(std::string name, base::milliseconds limit) {
  std::vector<cluster::Node> nodes;
  std::string recorded;
  for (const catalog::ContainerIndex::Entry* entry : index_.named(name)) {
    std::optional<cluster::Node> node = locator_.node(entry->second.owner);
    if (!node) continue;
    recorded = entry->first;
    // One that is down keeps its names.
    if (!node->up) co_return Bearing{recorded};
    nodes.push_back(std::move(*node));
  }
  if (nodes.empty()) nodes = nodes_.nodes();
  base::HttpCall call = base::httpGet("/containers/" + base::encodeQueryValue(name) + "/json",
                                      limit, catalog::maxAnswer);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(nodeClient_.engine(), std::move(nodes), std::move(call));
  Bearing bearing;
  for (const catalog::NodeReply& each : replies) {
    if (each.status != 200 && each.status != 404) bearing.isKnown = false;
    if (each.status != 200) continue;
    rapidjson::Document json = base::parseJson(each.body);
    if (withoutSlash(base::text(json, "Name")) == name)
      co_return Bearing{std::string(base::text(json, "Id"))};
  }
  if (!bearing.isKnown) bearing.id = recorded;
  co_return bearing;
}

}  // namespace orchestrator
