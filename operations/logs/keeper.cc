#include "operations/logs/keeper.h"

#include "base/digest.h"
#include "base/fault.h"
#include "base/http_stream.h"
#include "base/scope_guard.h"
#include "base/url.h"
#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/status_text.h"

namespace logs {
namespace {

// The engine keeps sending a log whose container is gone, once it has opened the files. A removal
// therefore waits longer only for the first bytes.
constexpr base::milliseconds awaitEndFor(250), awaitBeginFor(2'000), readFor(30'000);
constexpr const char* projectLabel = "com.docker.compose.project";
constexpr size_t maxLabelBytes = 4096, maxLabelValue = 256;

constexpr std::chrono::minutes announceFor(1);

std::optional<bool> decodePresence(std::string_view) {
  return true;
}

// Names the hash of a project that was protected when this node removed one of its containers.
constexpr catalog::RecordKind<bool> protectedProjectKind{
    "protected-project/", catalog::decodeNamed<bool, decodePresence>};

std::string keyOf(const std::string& project) {
  return base::sha256(project).substr(0, 24);
}

bool isKept(const catalog::ContainerFacts& facts) {
  return !facts.names.empty() && (catalog::findLabel(facts.labels, "com.docker.swarm.task.id") ||
                                  catalog::findLabel(facts.labels, projectLabel));
}

// Docker's own come first, because they say what the container belonged to.
std::map<std::string, std::string> keptLabels(const catalog::LabelList& all) {
  std::map<std::string, std::string> kept;
  size_t bytes = 0;
  for (const bool isDockers : {true, false}) {
    for (const auto& [key, value] : all) {
      const size_t size = key.size() + value.size();
      if (key.starts_with("com.docker.") != isDockers || value.size() > maxLabelValue ||
          bytes + size > maxLabelBytes)
        continue;
      kept.emplace(key, value);
      bytes += size;
    }
  }
  return kept;
}

using Container = std::pair<std::string, catalog::ContainerFacts>;

// A container that has a successor on another node has left the index, so its engine is asked.
base::Task<std::optional<Container>> ownContainer(catalog::Context& context,
                                                  std::string reference) {
  const auto* entry = context.index.find(reference).entry;
  if (entry && entry->second.owner == context.nodes.self())
    co_return Container(entry->first, entry->second);
  const catalog::NodeReply reply =
      co_await context.nodeClient.inspect(catalog::NodeClient::here(), std::move(reference));
  if (!reply.done) co_return std::nullopt;
  const rapidjson::Document json = base::parseJson(reply.body);
  const std::string_view name = base::text(json, "Name");
  catalog::ContainerFacts facts;
  facts.names.emplace_back(name.substr(name.starts_with('/') ? 1 : 0));
  facts.created = docker::parseTime(base::text(json, "Created")) / 1'000'000'000;
  for (const auto& each : base::textMap(base::child(json, "Config"), "Labels"))
    facts.labels.emplace_back(each.first, each.second);
  co_return Container(base::text(json, "Id"), std::move(facts));
}

}  // namespace

Keeper::Keeper(catalog::Context& context, Store& store)
    : context_(context), store_(store), tasks_(base::tellFaults(context.log, "kept logs")) {
  if (!store.isOn()) return;
  context.local.beforeRemovals(std::bind_front(&Keeper::beforeRemoval, this));
  context.feed.on(catalog::containerKind,
                  {[this](const auto& record) {
                     const std::string* project =
                         catalog::findLabel(record.value.labels, projectLabel);
                     catalog::ProtectedObjects* objects = context_.restrictions.protectedObjects;
                     if (project && objects && context_.restrictions.hasNonAdmins &&
                         (catalog::findLabel(record.value.labels, "io.drover.protected") ||
                          objects->isPrivileged(record.name)))
                       privileged_[record.name] = *project;
                   },
                   [this](const cluster::NodeId&, const std::string& id) {
                     if (const auto gone = privileged_.extract(id))
                       noteProtected(keyOf(gone.mapped()));
                   }});
  context.feed.on(protectedProjectKind,
                  {[this](const auto& record) { noteProtected(record.name); }});
}

// After an hour, members have been able to read the live logs of the project's other containers.
void Keeper::noteProtected(const std::string& key) {
  constexpr int64_t rememberSeconds = 3600;
  const int64_t now = base::unixTime();
  std::erase_if(protectedAt_,
                [now](const auto& each) { return each.second < now - rememberSeconds; });
  protectedAt_[key] = now;
}

// Once the container is gone, no other node can tell that its volume or network protected the
// project.
base::Task<> Keeper::announceProtected(std::string key) {
  const uint64_t serial = announced_[key] = ++announcements_;
  const std::string name = std::string(protectedProjectKind.prefix) + key;
  context_.records.put(name, std::to_string(serial));
  co_await base::sleepFor(context_.loop, announceFor);
  if (announced_[key] != serial) co_return;
  announced_.erase(key);
  context_.records.erase(name);
}

base::Task<> Keeper::beforeRemoval(std::string object) {
  std::string reference = base::decodePath(object).value_or(object);
  const std::optional<Container> entry = co_await ownContainer(context_, std::move(reference));
  if (!entry || !isKept(entry->second)) co_return;
  const auto [found, isNew] = readings_.try_emplace(entry->first, std::make_shared<Reading>());
  const std::shared_ptr<Reading> reading = found->second;
  if (isNew) {
    const catalog::ContainerFacts& facts = entry->second;
    const std::string& name = facts.names.front();
    tasks_.spawn(keep({entry->first, catalog::parseRetiringName(name, entry->first).value_or(name),
                       keptLabels(facts.labels), facts.created, base::unixTime(), ""},
                      reading));
  }
  const base::Time began = context_.loop.now();
  base::Timer timer(context_.loop);
  for (;;) {
    const base::milliseconds left =
        began + (reading->hasBegun ? awaitEndFor : awaitBeginFor) - context_.loop.now();
    if (reading->hasEnded || left.count() <= 0) co_return;
    timer.start(left, [reading] { reading->changed.fire(); });
    co_await reading->changed.wait();
    co_await context_.loop.nextTurn();
  }
}

// Without members, nothing is examined, and the log stays with the admins.
base::Task<std::string> Keeper::memberEnvironmentOf(KeptLog log) {
  catalog::ProtectedObjects* objects = context_.restrictions.protectedObjects;
  const auto* entry = context_.index.find(log.id).entry;
  if (!objects || !context_.restrictions.hasNonAdmins || !entry || entry->first != log.id)
    co_return std::string();
  const allowlist::Reference container{allowlist::Reference::Kind::container, log.id, ""};
  const std::string project = log.labels[projectLabel], key = keyOf(project);
  try {
    const std::string why = co_await objects->whyProtected(container);
    if (!why.empty() && !project.empty()) {
      noteProtected(key);
      tasks_.spawn(announceProtected(key));
    }
    const bool wasProtected = protectedAt_.contains(key) && protectedAt_[key] >= log.createdAt;
    if (why.empty() && !wasProtected) co_return cluster::ownEnvironmentName(context_.agent);
  } catch (const base::ApiError& error) {
    context_.log.debug("cannot tell whether a log is protected", {{"reason", error.what()}});
  }
  co_return std::string();
}

// Some logging drivers cannot be read, for which the engine responds with 501.
base::Task<> Keeper::readLog(std::string id, std::shared_ptr<Reading> reading) {
  base::TakePiece take = std::bind_front(
      [](std::shared_ptr<Reading> into, std::string piece) -> base::Task<> {
        into->tail.push(piece);
        if (!piece.empty() && !std::exchange(into->hasBegun, true)) into->changed.fire();
        co_return;
      },
      std::move(reading));
  const std::string request =
      "GET /containers/" + id +
      "/logs?stdout=1&stderr=1&timestamps=1&tail=" + std::to_string(maxKeptLines) +
      " HTTP/1.1\r\nHost: docker\r\n\r\n";
  base::HttpClient& engine = context_.nodeClient.clientFor(catalog::NodeClient::here());
  co_await base::streamResponse(engine, request, std::move(take));
}

base::Task<> Keeper::keep(KeptLog log, std::shared_ptr<Reading> reading) {
  const base::ScopeGuard forget([this, id = log.id] { readings_.erase(id); });
  log.environment = co_await memberEnvironmentOf(log);
  std::string error;
  {
    base::Timer deadline(context_.loop);
    base::Scope stream(base::tellFaults(context_.log, "kept log of " + log.name));
    stream.spawn(readLog(log.id, reading));
    deadline.start(readFor, [&stream] { stream.taskEnded().fire(); });
    if (!stream.empty()) co_await stream.taskEnded().wait();
    co_await context_.loop.nextTurn();
    if (!stream.empty()) error = "the engine took too long, so its end is missing";
  }
  try {
    std::string text = reading->tail.finish();
    if (!text.empty()) co_await store_.add(log, std::move(text));
  } catch (const std::exception& failure) {
    error = failure.what();
  }
  if (!error.empty())
    context_.log.warn("cannot keep the log of a container",
                      {{"container", log.name}, {"reason", error}});
  reading->hasEnded = true;
  reading->changed.fire();
}

}  // namespace logs
