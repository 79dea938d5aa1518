#include "test/storage_faults/fake_engine.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/wall_clock.h"

namespace storage_faults {
namespace {

constexpr int64_t idleWorkerLimitMs = 60'000;

int64_t nowMs() {
  return base::unixTime<base::milliseconds>();
}

}  // namespace

bool Container::uses(const std::string& volume) const {
  return std::ranges::contains(mounts, volume, &Mount::source);
}

Container& FakeEngine::container(const std::string& reference) {
  for (Container& each : containers) {
    if (each.name == reference || (reference.size() >= 12 && each.id.starts_with(reference)))
      return each;
  }
  throw base::ApiError(404, "No such container: " + reference);
}

Container& FakeEngine::create(const std::string& name, const std::string& spec) {
  if (std::ranges::contains(containers, name, &Container::name))
    throw base::ApiError(409, "Conflict. The container name \"/" + name + "\" is already in use");
  const rapidjson::Document json = base::parseJson(spec);
  const rapidjson::Value& config = base::child(json, "HostConfig");

  Container& created = containers.emplace_front();
  created.id = base::sha256(std::to_string(world.draw(UINT64_MAX)));
  created.name = name;
  created.spec = spec;
  created.restartPolicy = base::text(base::child(config, "RestartPolicy"), "Name");
  created.autoRemoves = base::isTrue(config, "AutoRemove");
  created.createdAtMs = nowMs();
  for (const rapidjson::Value& each : base::elements(config, "Mounts")) {
    created.mounts.push_back({std::string(base::text(each, "Source")),
                              std::string(base::text(each, "Target")),
                              !base::isTrue(each, "ReadOnly")});
    if (created.mounts.back().isVolume()) createVolume(created.mounts.back().source);
  }
  emit(created, "create");
  return created;
}

Writer FakeEngine::writerOf(const Container& container) const {
  Writer writer{host, container.id, {}};
  for (const Container::Mount& each : container.mounts) writer.volumes.push_back(each.source);
  return writer;
}

void FakeEngine::start(Container& container) {
  if (container.state == "paused")
    throw base::ApiError(409, "cannot start a paused container, try unpause instead");
  for (const Container::Mount& each : container.mounts) {
    if (each.isVolume()) createVolume(each.source);
  }
  container.state = "running";
  container.isStoppedByUser = false;
  container.exitCode = 0;
  container.startedAtMs = container.usedAtMs = nowMs();
  if (!container.isWorker()) {
    world.trace(host + ": CONTAINER " + container.name + " starts");
    world.ledger.start(writerOf(container));
  }
  emitMounts(container, "mount");
  emit(container, "start");
}

void FakeEngine::end(Container& container, int exitCode) {
  if (!container.isWorker()) world.trace(host + ": CONTAINER " + container.name + " ends");
  container.state = "exited";
  container.exitCode = exitCode;
  container.finishedAtMs = nowMs();
  world.ledger.stop(container.id);
  for (Process* each : processes) {
    if (each->container == container.id) each->kill();
  }
  world.disks.remove(host + "/containers/" + container.id);
}

void FakeEngine::stop(Container& container, const std::string& how) {
  if (!container.isActive())
    throw base::ApiError(409, "Container " + container.id + " is not running");
  const bool isKill = how == "kill";
  // An application writes once more when it shuts down.
  if (!isKill && !container.isWorker()) world.ledger.write();
  emit("container", "kill", container.id,
       {{"name", container.name}, {"signal", isKill ? "9" : "15"}});
  end(container, isKill ? 137 : 0);
  container.isStoppedByUser = true;
  emitMounts(container, "unmount");
  emit(container, "die");
  if (!isKill) emit(container, "stop");
}

void FakeEngine::pause(Container& container) {
  if (container.state != "running")
    throw base::ApiError(409,
                         "Container " + container.id +
                             (container.isActive() ? " is already paused" : " is not running"));
  container.state = "paused";
  world.ledger.stop(container.id);
  emit(container, "pause");
}

void FakeEngine::unpause(Container& container) {
  if (container.state != "paused")
    throw base::ApiError(500, "Container " + container.id + " is not paused");
  container.state = "running";
  world.ledger.resume(writerOf(container));
  emit(container, "unpause");
}

void FakeEngine::remove(Container& container) {
  if (container.isActive()) stop(container, "kill");
  emit(container, "destroy");
  containers.remove_if([&](const Container& each) { return &each == &container; });
}

void FakeEngine::createVolume(const std::string& name, std::map<std::string, std::string> labels) {
  world.disks.open(volumePath(host, name));
  if (volumes.emplace(name, std::move(labels)).second) emit("volume", "create", name, {});
}

void FakeEngine::removeVolume(const std::string& name) {
  if (std::ranges::any_of(containers, [&](const Container& each) { return each.uses(name); }))
    throw base::ApiError(409, "remove " + name + ": volume is in use");
  volumes.erase(name);
  world.disks.remove(volumePath(host, name));
  emit("volume", "destroy", name, {});
}

// Any bind outside of the engine's directory is the backup target, which all hosts mount.
Process::Mounts FakeEngine::mountsOf(const Container& container) const {
  Process::Mounts mounts;
  for (const Container::Mount& each : container.mounts) {
    std::string& path = mounts[each.target] = "target";
    if (each.isVolume()) path = volumePath(host, each.source);
    if (each.source.starts_with(dataRoot)) path = host + each.source.substr(dataRoot.size());
  }
  return mounts;
}

void FakeEngine::removeIdleWorkers() {
  for (auto next = containers.begin(); next != containers.end();) {
    Container& each = *next++;
    if (std::ranges::contains(processes, each.id, &Process::container)) each.usedAtMs = nowMs();
    if (each.autoRemoves && each.isActive() && nowMs() > each.usedAtMs + idleWorkerLimitMs)
      remove(each);
  }
}

void FakeEngine::losePower() {
  for (Container& each : containers) {
    if (each.isActive()) end(each, 255);
  }
  containers.remove_if([](const Container& each) { return each.autoRemoves; });
}

void FakeEngine::boot() {
  for (Container& each : containers) {
    const bool restarts = each.restartPolicy == "always" ||
                          (each.restartPolicy == "unless-stopped" && !each.isStoppedByUser);
    if (restarts && each.state == "exited") start(each);
  }
}

void FakeEngine::emit(const Container& container, const std::string& action) {
  emit("container", action, container.id, {{"name", container.name}});
}

void FakeEngine::emitMounts(const Container& container, const std::string& action) {
  for (const Container::Mount& each : container.mounts) {
    if (each.isVolume())
      emit("volume", action, each.source,
           {{"container", container.id}, {"read/write", each.isWritable ? "true" : "false"}});
  }
}

void FakeEngine::emit(const std::string& type, const std::string& action, const std::string& id,
                      const std::map<std::string, std::string>& attributes) {
  base::JsonWriter json;
  json.object().member("Type", type).member("Action", action);
  json.object("Actor").member("ID", id).members("Attributes", attributes).endObject();
  json.member("time", base::unixTime()).member("timeNano", base::wallTime().count());
  events += json.endObject().text() + "\n";
  emitted.fire();
}

}  // namespace storage_faults
