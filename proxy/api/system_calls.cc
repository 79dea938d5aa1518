#include "proxy/api/system_calls.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/api_error.h"
#include "cluster/agent/environments.h"
#include "docker/filtered_query.h"
#include "docker/merge_json.h"
#include "docker/protection.h"
#include "labels/keys.h"
#include "proxy/api/event_stream.h"
#include "proxy/http/respond.h"
#include "proxy/merge/event_format.h"
#include "proxy/merge/image_ids.h"
#include "proxy/merge/merge_usage.h"
#include "workloads/scheduler/placement_answers.h"

namespace proxy {
namespace {

// Ends in a later turn of the loop, when all modules know of the change.
base::Task<> afterChange(base::Loop& loop, base::Event& changed) {
  co_await changed.wait();
  co_await loop.nextTurn();
}

base::Task<> runToEnd(base::Task<> task, bool& hasEnded) {
  co_await task;
  hasEnded = true;
}

}  // namespace

SystemCalls::SystemCalls(Parts parts) : parts_(parts) {
  const auto fire = [this](const auto&...) { membershipChanged_.fire(); };
  parts_.feed.onMembership({fire, fire});
}

base::Task<> SystemCalls::ping(Exchange& exchange, RouteMatch match) {
  std::optional<catalog::ApiVersions::Range> shared = parts_.apiVersions.shared();
  if (!shared || shared->max == parts_.local.engineVersion())
    return parts_.local.ping(exchange, match);
  return parts_.local.pingUpTo(exchange, match, std::move(shared->max));
}

base::Task<> SystemCalls::info(Exchange& exchange, RouteMatch match) {
  AllNodes::Options options;
  options.takesNodeFilter = false;
  std::string self(parts_.agent.self().text());
  const bool isAdmin = exchange.principal.isAdmin();
  AllNodes::Merge merge =
      [this, facts = nodeFacts(), self, isAdmin,
       swarm = parts_.swarm.infoSection(isAdmin)](const std::vector<catalog::NodeAnswer>& answers) {
        std::string body = mergeInfo(answers, self, facts, imageCounts(answers), labels::keyLine());
        std::optional<docker::JsonObject> object = docker::JsonObject::parse(body);
        if (object) object->set("Swarm", swarm);
        if (object) body = object->text();
        std::vector<std::string> warnings;
        for (const auto& source : parts_.warnings) {
          for (const std::string& each : source()) warnings.push_back("WARNING: " + each);
        }
        if (std::string conflict = parts_.apiVersions.conflict(); !conflict.empty())
          warnings.push_back("WARNING: " + conflict);
        // These can name other environments and their nodes.
        if (isAdmin && parts_.agent.clustered()) {
          if (std::string waits = parts_.agent.rotationWaits(); !waits.empty())
            warnings.push_back("WARNING: CA rotation is waiting for " + waits);
          for (const std::string& each : cluster::quorumWarnings(parts_.agent))
            warnings.push_back("WARNING: " + each);
        }
        return warnings.empty() ? body : scheduler::withWarnings(body, warnings);
      };
  return parts_.all.answer(exchange, match, options, std::move(merge));
}

std::vector<NodeFacts> SystemCalls::nodeFacts() const {
  std::vector<NodeFacts> facts;
  for (const cluster::NodeView& view : parts_.nodes.nodeViews()) {
    if (view.status == cluster::Status::left) continue;
    NodeFacts each;
    each.name = view.name;
    each.address = view.api.text();
    each.status = view.status == cluster::Status::failed ? "down" : "ready";
    each.containers = static_cast<int64_t>(view.record.containers);
    each.running = static_cast<int64_t>(view.record.running);
    each.nanoCpus = static_cast<int64_t>(view.record.cpus) * 1'000'000'000;
    each.reservedNanoCpus = static_cast<int64_t>(view.record.reservedNanoCpus);
    each.memory = static_cast<int64_t>(view.record.memory);
    each.reservedMemory = static_cast<int64_t>(view.record.reservedMemory);
    each.engineVersion = view.record.engineVersion;
    for (const auto& [key, value] : view.record.labels)
      each.labels.push_back(std::string(key).append("=").append(value));
    each.roundTrip = view.roundTrip;
    each.lastError = view.record.lastError;
    facts.push_back(std::move(each));
  }
  return facts;
}

// Of the nodes that answered.
ImageCounts SystemCalls::imageCounts(const std::vector<catalog::NodeAnswer>& answers) const {
  std::set<cluster::NodeId> nodes;
  for (const catalog::NodeAnswer& each : answers) {
    if (std::optional<cluster::NodeId> id = cluster::NodeId::parse(each.nodeId)) nodes.insert(*id);
  }
  ImageCounts counts;
  counts.distinct = static_cast<int64_t>(
      parts_.objects.distinct(docker::ObjectKind::image, nodes, *parts_.locator.shownImageIds()));
  for (const cluster::NodeId& each : nodes)
    counts.recorded +=
        static_cast<int64_t>(parts_.objects.distinct(docker::ObjectKind::image, {each}));
  return counts;
}

base::Task<> SystemCalls::version(Exchange& exchange, RouteMatch match) {
  std::vector<DroverVersion> drovers;
  for (const cluster::NodeView& view : parts_.nodes.nodeViews()) {
    if (view.status == cluster::Status::left) continue;
    drovers.push_back({view.name, view.record.droverVersion});
  }
  AllNodes::Options options;
  options.takesNodeFilter = false;
  std::string self(parts_.agent.self().text());
  return parts_.all.answer(exchange, match, options, [this, drovers, self](const auto& answers) {
    std::string body = mergeVersion(answers, self, drovers);
    // A node that is down counts too, so that a client's version is still served when it returns.
    std::optional<catalog::ApiVersions::Range> shared = parts_.apiVersions.shared();
    std::optional<docker::JsonObject> version = docker::JsonObject::parse(body);
    if (!shared || !version) return body;
    version->set("ApiVersion", docker::jsonString(shared->max));
    version->set("MinAPIVersion", docker::jsonString(shared->min));
    return version->text();
  });
}

base::Task<> SystemCalls::events(Exchange& exchange, RouteMatch match) {
  return untilMembershipChanges(exchange, clusterEvents(exchange, match));
}

base::Task<> SystemCalls::hostEvents(Exchange& exchange, RouteMatch match) {
  return untilMembershipChanges(exchange, parts_.local.passThrough(exchange, match));
}

// When this host joins or leaves a cluster, a client's view of it is out of date. The stream then
// breaks off as it does when an engine restarts, so that the client lists and subscribes again.
base::Task<> SystemCalls::untilMembershipChanges(Exchange& exchange, base::Task<> stream) {
  std::exception_ptr failure;
  bool hasEnded = false;
  base::Scope tasks([&failure](std::exception_ptr thrown) { failure = std::move(thrown); });
  tasks.spawn(afterChange(parts_.loop, membershipChanged_));
  tasks.spawn(runToEnd(std::move(stream), hasEnded));
  if (!hasEnded && !failure) co_await tasks.taskEnded().wait();
  if (failure) std::rethrow_exception(failure);
  if (hasEnded) co_return;
  tasks.cancelAll();
  exchange.keepAlive = false;
  if (exchange.status == 0)
    throw base::ApiError(503, "this host has just joined or left a cluster; repeat the request");
}

base::Task<> SystemCalls::clusterEvents(Exchange& exchange, RouteMatch match) {
  if (std::string why = parts_.apiVersions.whyNotServed(match.version); !why.empty())
    throw base::ApiError(400, why);
  // A query that we cannot read goes to all as it is: they refuse it, or understand more than we
  // do.
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  std::vector<std::string> wanted;
  if (query) wanted = docker::takeNodeFilter(*query);
  if (exchange.seesOneNode) wanted = {std::string(parts_.agent.self().text())};
  std::string text = query ? query->text() : std::string(match.query);
  std::string target = match.version.empty() ? "" : "/v" + std::string(match.version);
  target += "/events";
  if (!text.empty()) target += "?" + text;
  EventStream stream(parts_.loop, parts_.engine, parts_.nodes, parts_.records, parts_.networks,
                     parts_.hostNetworks, parts_.healthEvents, parts_.serviceEvents, parts_.log);
  const std::string_view mediaType = eventMediaType(
      exchange.request().find("Accept").value_or(""),
      parts_.local.isBefore(match.version, "1.52") ? "application/json" : "application/jsonl");
  co_await stream.run(exchange, parts_.local.commonHeaders(), std::move(target), std::move(wanted),
                      mediaType);
}

base::Task<> SystemCalls::diskUsage(Exchange& exchange, RouteMatch match) {
  AllNodes::Options options;
  options.walksDisk = true;
  return parts_.all.answer(
      exchange, match, options, [this](std::vector<catalog::NodeAnswer> answers) {
        const std::shared_ptr<const catalog::ShownImageIds> ids = parts_.locator.shownImageIds();
        for (catalog::NodeAnswer& each : answers)
          each.body = withShownImageIds(withShownImageIds(std::move(each.body), "Id", *ids),
                                        "ImageID", *ids);
        return docker::withoutProtectionMarks(mergeDiskUsage(answers));
      });
}

base::Task<> SystemCalls::pruneBuilds(Exchange& exchange, RouteMatch match) {
  return parts_.all.prune(exchange, match, "build");
}

base::Task<> SystemCalls::rebalance(Exchange& exchange, RouteMatch match) {
  const docker::Query query = docker::parseQuery(match.query);
  orchestrator::RebalanceSelection selection = orchestrator::parseRebalanceSelection(query);
  base::HttpReply reply;
  if (query.has("dry-run")) {
    reply.status = 200;
    const api::RebalancePlan plan = co_await parts_.rebalancing.plan(std::move(selection));
    reply.body = base::encodeJson(plan) + "\n";
  } else {
    reply = co_await parts_.rebalancing.run(std::move(selection), exchange.upstream);
  }
  co_await sendJson(exchange, reply.status, parts_.local.commonHeaders(), reply.body);
}

}  // namespace proxy
