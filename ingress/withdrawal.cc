#include "ingress/withdrawal.h"

#include <utility>

#include "base/fault.h"
#include "base/json.h"
#include "base/offload.h"
#include "base/url.h"
#include "docker/container_address.h"
#include "labels/quantity.h"
#include "overlay/model/network.h"

namespace ingress {
namespace {

// A busy host may take half a second to change its firewall; one that died is known to have soon.
constexpr base::milliseconds limit(3'000);

constexpr base::milliseconds lookForClients(100);

// For so long swarm mode has every task wait before it is stopped, whether it has clients or not.
constexpr base::milliseconds drainOfTasks(2'000);

// As long as an engine waits for a container that was told to stop.
constexpr base::milliseconds drainOfOthers(10'000);

base::milliseconds drainOf(const catalog::ContainerFacts& container) {
  // On its host's network its clients could not be told from others.
  if (container.isOnHostNetwork || container.state != "running") return {};
  const std::string* drain = catalog::findLabel(container.labels, "io.drover.drain-timeout");
  // An existing container can have the earlier key; see labels/stored_labels.h.
  if (!drain) drain = catalog::findLabel(container.labels, "io.drover.drain");
  bool isTask = catalog::findLabel(container.labels, overlay::serviceLabel) != nullptr;
  base::milliseconds usual = isTask ? drainOfTasks : drainOfOthers;
  if (container.health == "unhealthy") usual = {};
  return drain ? labels::parseDuration(*drain).value_or(usual) : usual;
}

}  // namespace

base::Task<std::shared_ptr<void>> Withdrawal::withdraw(std::string object) {
  const catalog::ContainerIndex::Entry* entry =
      parts_.index.find(base::decodePath(object).value_or(object)).entry;
  bool isAskedFor = entry && entry->second.owner == parts_.nodes.self() && entry->second.running &&
                    (!entry->second.endpoints.empty() || !entry->second.ports.empty() ||
                     parts_.takesRequests(entry->first));
  if (!isAskedFor) co_return nullptr;
  std::string id = entry->first;
  base::milliseconds drain = drainOf(entry->second);
  parts_.publisher.stopping(id);
  auto end = [publisher = &parts_.publisher, id](void*) { publisher->stopped(id); };
  std::shared_ptr<void> withdrawn(nullptr, std::move(end));
  co_await tellAll();
  if (drain.count() > 0) co_await awaitClients(std::move(id), drain);
  co_return withdrawn;
}

base::Task<> Withdrawal::awaitClients(std::string container, base::milliseconds limit) {
  base::Time until = parts_.loop.now() + limit;
  const cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply reply = co_await parts_.nodeClient.inspect(here, std::move(container));
  int64_t process = docker::firstProcessOf(reply.body);
  while (process && parts_.loop.now() < until) {
    auto count = [clientsOf = parts_.clientsOf, process] { return clientsOf(process); };
    std::optional<size_t> clients = co_await base::offload(parts_.loop, std::move(count));
    if (clients.value_or(0) == 0) co_return;
    co_await base::sleepFor(parts_.loop, lookForClients);
  }
}

base::Task<> Withdrawal::tellAll() {
  // A busy engine takes its time to list its containers, and before that nobody is told anything.
  co_await parts_.publisher.published(limit);
  base::Scope telling(base::tellFaults(parts_.log, "stopping a container"));
  for (cluster::Node& each : parts_.nodes.nodes()) {
    if (each.up) telling.spawn(tell(std::move(each)));
  }
  bool isOver = false;
  base::Timer deadline(parts_.loop);
  deadline.start(limit, [&] {
    isOver = true;
    telling.taskEnded().fire();
  });
  while (!telling.empty() && !isOver) co_await telling.taskEnded().wait();
}

// What we have published has to be known there first; see module.cc.
base::Task<> Withdrawal::tell(cluster::Node node) {
  if (node.self) {
    co_await parts_.settled();
    co_return;
  }
  base::JsonWriter json;
  json.object().member("seen", parts_.causality.published()).endObject();
  base::HttpCall call = catalog::changeCall("POST", "/drover/v1/settle", json.text(), limit);
  call.idempotent = true;
  call.headers += cluster::seenLine(parts_.causality);
  co_await parts_.nodeClient.call(std::move(node), std::move(call));
}

}  // namespace ingress
