#include "workloads/orchestrator/move/container_move.h"

#include <algorithm>
#include <optional>

#include "base/api_error.h"
#include "base/json.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/drawn_address.h"
#include "labels/decode.h"
#include "labels/update_labels.h"
#include "overlay/model/endpoint_config.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/move/revival.h"

namespace orchestrator {
namespace {

// Records come late, so its engine is asked.
constexpr base::milliseconds pollEvery(250);
// Without a healthcheck it has to run for so long; with one to be healthy within so long.
constexpr base::milliseconds steadyFor(2'000);
constexpr base::milliseconds healthyWithin(5 * 60 * 1000);
constexpr base::milliseconds removedWithin(30'000);

// With the node's name, if it is the node that says why not.
base::Status outcomeOf(const catalog::NodeReply& reply) {
  if (reply.done || reply.status == 0) return reply.outcome();
  return base::Status::failed("on node " + reply.node.name + ": " + reply.why());
}

}  // namespace

std::vector<FixedAddress> fixedAddresses(const docker::CreateRequest& spec) {
  std::vector<FixedAddress> fixed;
  for (const auto& [network, endpoint] : spec.endpoints()) {
    overlay::AskedAddresses asked = overlay::askedAddresses(docker::withoutDrawnAddress(endpoint));
    for (const std::optional<overlay::Address>& each : {asked.v4, asked.v6}) {
      if (each) fixed.push_back({network, each->text()});
    }
  }
  return fixed;
}

base::Task<base::Result<Unit>> ContainerMove::run(Unit unit, cluster::Node from, cluster::Node to,
                                                  const Update* update) {
  base::Status fault;
  try {
    co_return co_await attempt(std::move(unit), std::move(from), std::move(to), update);
  } catch (const std::exception& failed) {
    fault = base::Status::failed(failed.what());
  }
  co_return fault;
}

base::Task<base::Result<Unit>> ContainerMove::attempt(Unit unit, cluster::Node from,
                                                      cluster::Node to, const Update* update) {
  Members members;
  base::Status done;
  for (size_t each = 0; each < unit.size() && done.ok(); each++) {
    Pair pair{{}, unit[each], from, {}, to};
    const Update* own = each == 0 ? update : nullptr;
    base::Result<Member> made = co_await makeSuccessor(std::move(pair), members, own);
    done = made.status();
    // A failed pull or a full disk says nothing about the new image.
    if (own && done.code() >= 500) done = {503, done.why()};
    if (made.ok()) members.push_back(std::move(made.value()));
  }
  if (done.ok() && std::ranges::any_of(members, &Member::stopsFirst)) {
    done = co_await startInstead(members);
  } else if (done.ok()) {
    done = co_await startBeside(members);
  }
  if (done.ok()) done = co_await keepNames(members);
  if (!done.ok()) {
    // What is not undone now is left to settle().
    base::Status back = co_await goBack(members);
    if (back.ok()) co_return done;
    co_return base::Status(done.code(),
                           done.why() + "; the move has not been rolled back yet: " + back.why());
  }
  Unit successors;
  for (const Member& each : members) {
    parts_.successors.inheritRestarts(each.old, each.successor);
    successors.push_back(each.successor);
  }
  done = co_await finish(members);
  if (!done.ok()) co_return done;
  co_return successors;
}

// With what records tell of the old one.
ContainerMove::Member ContainerMove::memberOf(Pair pair) const {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(pair.old).entry;
  const cluster::Record* spec = parts_.records.find(pair.from.id, catalog::specRecordOf(pair.old));
  Member member{std::move(pair)};
  member.waiting = catalog::movingName(member.name, member.old);
  if (spec) {
    member.version = spec->version;
    member.fixed = fixedAddresses(docker::CreateRequest(spec->value));
  }
  const bool sharesNode = member.from.id == member.to.id && entry &&
                          !labels::startsFirst(catalog::labelMapOf(entry->second));
  member.stopsFirst =
      sharesNode || !member.fixed.empty() || (entry && isFenced(entry->second.labels));
  return member;
}

// Not started. In place of the old ones of `before` it uses their successors.
base::Task<base::Result<ContainerMove::Member>> ContainerMove::makeSuccessor(Pair pair,
                                                                             const Members& before,
                                                                             const Update* update) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(pair.old).entry;
  const cluster::Record* spec = parts_.records.find(pair.from.id, catalog::specRecordOf(pair.old));
  if (!entry || entry->second.names.empty() || !spec)
    co_return base::Status::failed("its spec is not available");
  pair.name = entry->second.names.front();
  Member member = memberOf(std::move(pair));

  docker::CreateRequest request(spec->value);
  request.dropPublishAddresses(
      parts_.scheduler.publishAddresses(std::string(member.from.id.text())));
  std::map<std::string, std::string> successors;
  for (const std::string& each : request.containers()) {
    const catalog::ContainerIndex::Entry* used = parts_.index.find(each).entry;
    auto moved = used ? std::ranges::find(before, used->first, &Member::old) : before.end();
    if (moved != before.end()) successors[each] = moved->successor;
  }
  request.replaceContainers(successors);
  member.update = update;
  if (update) update->edit(request);
  labels::Decoded asked = labels::decode(request);
  if (asked.problem) co_return base::Status::failed(asked.problem->message());
  asked.policy.replaces = member.old;
  asked.policy.pullAlways = asked.policy.pullAlways || (update && update->pulls);
  std::string reason = update ? update->reason : "moved from node " + member.from.name;
  std::string platform = update ? update->platform : std::string();
  std::optional<std::string> imageId;
  if (update && !asked.policy.pullAlways) imageId = update->imageId;
  base::Result<std::string> made = co_await parts_.creation.createInternal(
      std::move(asked.policy), std::move(request), member.waiting, member.to, std::move(reason),
      std::move(platform), std::move(imageId));
  if (!made.ok()) co_return made.status();
  member.successor = std::move(made.value());
  co_return member;
}

base::Task<base::Status> ContainerMove::startBeside(const Members& members) {
  base::Status ready = co_await startSuccessors(members);
  if (ready.ok()) ready = co_await areAsTheyWere(members);
  co_return ready;
}

base::Task<base::Status> ContainerMove::startInstead(Members& members) {
  base::Status ready = co_await areAsTheyWere(members);
  for (Member& each : members) {
    if (ready.ok() && each.from.id == each.to.id)
      ready = co_await preventRevival(parts_.nodeClient, each.from, each.old, each.hadAlways);
  }
  if (!ready.ok()) co_return ready;
  for (Member& each : members) each.wasStopped = each.wasRunning();
  ready = co_await stopOld(members);
  for (const Member& each : members) {
    if (ready.ok()) ready = co_await handOver(each.fixed, each.from, each.old, each.to.id);
  }
  if (ready.ok()) ready = co_await startSuccessors(members);
  for (Member& each : members)
    each.wasStopped = each.wasRunning() && ready.code() != updateInterrupted;
  co_return ready;
}

// All before any is waited for: one may answer the checks of another whose network it shares.
base::Task<base::Status> ContainerMove::startSuccessors(const Members& members) {
  for (const Member& each : members) {
    catalog::NodeReply started = co_await parts_.nodeClient.start(each.to, each.successor);
    if (started.done) continue;
    if (!each.update || started.status != 404) co_return outcomeOf(started);
    // The wait for an update finds out why its successor is gone, but a missing network is 404 too.
    catalog::NodeReply found = co_await parts_.nodeClient.inspect(each.to, each.successor);
    if (found.done) co_return outcomeOf(started);
  }
  const base::Time started = parts_.loop.now();
  for (const Member& each : members) {
    base::Task<base::Status> wait = each.update ? each.update->awaitReady(each.successor)
                                                : awaitHealth(each.to, each.successor, started);
    base::Status ready = co_await std::move(wait);
    if (!ready.ok()) co_return ready;
  }
  // The others may have failed while the last one was waited for.
  for (size_t each = 0; each + 1 < members.size(); each++) {
    if (members[each].update) continue;
    base::Status ready = co_await awaitHealth(members[each].to, members[each].successor, started);
    if (!ready.ok()) co_return ready;
  }
  co_return base::Status();
}

// What is used stops first. The one that has the network has the clients, and waits for them.
base::Task<base::Status> ContainerMove::stopOld(const Members& members) {
  for (const Member& each : members) {
    catalog::NodeReply stopped = co_await parts_.nodeClient.stop(each.from, each.old);
    if (!stopped.done) co_return outcomeOf(stopped);
  }
  co_return base::Status();
}

// The old ones may have been changed, stopped or removed meanwhile.
base::Task<base::Status> ContainerMove::areAsTheyWere(const Members& members) {
  for (const Member& each : members) {
    catalog::NodeReply now = co_await parts_.nodeClient.inspect(each.from, each.old);
    if (now.status == 0) co_return now.outcome();
    const cluster::Record* spec =
        parts_.records.find(each.from.id, catalog::specRecordOf(each.old));
    bool isSame = now.status == 200 && conditionIn(now.body).running == each.wasRunning() && spec &&
                  spec->version == each.version;
    if (!isSame)
      co_return base::Status(updateInterrupted,
                             "it was modified while its replacement was starting");
  }
  co_return base::Status();
}

base::Task<base::Status> ContainerMove::keepNames(const Members& members) {
  for (const Member& each : members) {
    base::Status kept = co_await parts_.names.keep(each.name, each.old);
    if (!kept.ok()) co_return kept;
  }
  co_return base::Status();
}

// The successors go. Old ones that were stopped for them run again, with their addresses.
base::Task<base::Status> ContainerMove::goBack(const Members& members) {
  for (auto each = members.rbegin(); each != members.rend(); ++each) {
    base::Status removed;
    // An edit can give the successor another policy, so it counts only if the old one's is unknown.
    if (each->stopsFirst && each->from.id == each->to.id && (each->hadAlways || !each->update))
      removed = co_await restoreRevival(parts_.nodeClient, each->to, each->old, each->successor,
                                        each->hadAlways);
    if (removed.ok()) removed = co_await remove(each->to, each->successor, each->waiting);
    if (!removed.ok()) co_return removed;
  }
  base::Status all;
  for (const Member& each : members) {
    if (!each.wasStopped) continue;
    base::Status back = co_await handOver(each.fixed, each.to, each.successor, each.from.id);
    if (back.ok()) {
      catalog::NodeReply started = co_await parts_.nodeClient.start(each.from, each.old);
      back = outcomeOf(started);
    }
    if (all.ok()) all = std::move(back);
  }
  co_return all;
}

// By the node of the container that gives them up, for another one. What it has already stays.
base::Task<base::Status> ContainerMove::handOver(std::vector<FixedAddress> fixed,
                                                 cluster::Node from, std::string container,
                                                 cluster::NodeId to) {
  // An update stays on its node, where the address may also belong to a network of the engine.
  if (from.id == to) co_return base::Status();
  for (const FixedAddress& each : fixed) {
    base::JsonWriter json;
    json.object().member("network", each.network).member("address", each.address);
    json.member("container", container).member("to", to.text()).endObject();
    std::string request = json.text();
    base::Status handed;
    if (from.self) {
      try {
        co_await parts_.lendAddress(to, std::move(request));
      } catch (const std::exception& refused) {
        handed = base::Status::failed(refused.what());
      }
    } else {
      catalog::NodeReply reply = co_await catalog::postToPeer(
          parts_.causality, from, "/drover/v1/networks/address", std::move(request));
      handed = outcomeOf(reply);
    }
    if (!handed.ok()) co_return handed;
  }
  co_return base::Status();
}

base::Task<base::Status> ContainerMove::awaitHealth(cluster::Node node, std::string id,
                                                    base::Time started) {
  for (;;) {
    catalog::NodeReply reply = co_await parts_.nodeClient.inspect(node, id);
    if (reply.status != 200) co_return outcomeOf(reply);
    Condition condition = conditionIn(reply.body);
    // An engine does not know how one is that nodes check.
    const catalog::ContainerIndex::Entry* entry = parts_.index.find(id).entry;
    if (entry && condition.health.empty()) condition.health = entry->second.health;
    base::Time now = parts_.loop.now();
    if (condition.health == "unhealthy")
      co_return base::Status::failed("its replacement on node " + node.name + " is not healthy");
    if (!condition.running || condition.restarted)
      co_return base::Status::failed("its replacement on node " + node.name +
                                     " exited or restarted");
    if (condition.health == "healthy") co_return base::Status();
    if (condition.health.empty() && now >= started + steadyFor) co_return base::Status();
    if (now >= started + healthyWithin)
      co_return base::Status::failed("its replacement on node " + node.name +
                                     " did not become healthy in time");
    co_await base::sleepFor(parts_.loop, pollEvery);
  }
}

// The successors are well, and the names claimed. Whatever goes wrong from here on is settled
// later.
base::Task<base::Status> ContainerMove::finish(const Members& members) {
  base::Status done = co_await stopOld(members);
  // A long stop may have outlived the claim, not the container that has the name.
  if (done.ok()) done = co_await keepNames(members);
  for (const Member& each : members) {
    if (done.ok()) done = co_await remove(each.from, each.old, each.name);
    if (done.ok()) done = co_await handName(each);
  }
  co_return done;
}

base::Task<base::Status> ContainerMove::handName(Pair pair) {
  base::Status taken = co_await haveNameTaken(pair);
  if (taken.ok()) parts_.successors.note(pair.old, pair.successor);
  co_return taken;
}

base::Task<base::Status> ContainerMove::haveNameTaken(const Pair& pair) {
  base::JsonWriter json;
  json.object().member("container", pair.successor).member("name", pair.name);
  json.member("gone", pair.old).member("node", pair.from.id.text()).endObject();
  std::string request = json.text();
  if (pair.to.self) {
    base::Status taken;
    try {
      co_await takeName(std::move(request));
    } catch (const std::exception& refused) {
      taken = base::Status::failed(refused.what());
    }
    co_return taken;
  }
  catalog::NodeReply reply = co_await catalog::postToPeer(
      parts_.causality, pair.to, "/drover/v1/take-name", std::move(request));
  co_return outcomeOf(reply);
}

base::Task<> ContainerMove::takeName(std::string request) {
  rapidjson::Document json = base::parseJson(request);
  std::string container(base::text(json, "container"));
  std::string name(base::text(json, "name"));
  std::string gone(base::text(json, "gone"));
  std::optional<cluster::NodeId> node = cluster::NodeId::parse(base::text(json, "node"));
  if (container.empty() || name.empty() || gone.empty() || !node)
    throw base::ApiError(
        400, "the container, its name, and the previous container and node are required");
  // Else it would be the younger one of two that have the name, and give way.
  parts_.index.remove(*node, gone);
  base::Status renamed = co_await parts_.renames.renameLocal(container, name, gone);
  if (!renamed.ok()) throw base::ApiError(409, renamed.why());
}

base::Task<base::Status> ContainerMove::remove(cluster::Node node, std::string id,
                                               std::string name) {
  catalog::NodeReply reply = co_await parts_.nodeClient.remove(node, id);
  // A client is removing it too. Once it is gone, nothing shows that a move is to be undone.
  for (const base::Time end = parts_.loop.now() + removedWithin;
       reply.status == 409 && parts_.loop.now() < end;) {
    co_await base::sleepFor(parts_.loop, pollEvery);
    reply = co_await parts_.nodeClient.remove(node, id);
  }
  if (reply.done) parts_.names.removed(node.id, id, {name});
  co_return outcomeOf(reply);
}

}  // namespace orchestrator
