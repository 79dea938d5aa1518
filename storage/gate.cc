#include "storage/gate.h"

#include "base/url.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/shared_users.h"
#include "storage/model/loss.h"

namespace storage {
namespace {

// A start waits for a restore only while that can be expected to end.
void refuseStalledRestore(const Site& site, const Volume& volume) {
  const std::string refusal = "volume " + volume.name + " is not restored yet: ";
  const VolumeStatus own = site.reports.of(volume);
  if (own.errors.contains("restore")) throw base::ApiError(409, refusal + own.errors.at("restore"));
  if (volume.policy.isShared && !site.peers.isUp(volume.home))
    throw base::ApiError(
        409, refusal + "its home, node " + site.peers.nameOf(volume.home) + ", is down");
  for (const Volume* other : awaitedByRestore(site, volume)) {
    const std::string waits = refusal + "it waits for volume " + other->name + " of its group";
    if (!site.peers.isUp(other->home)) throw base::ApiError(409, waits + ", whose node is down");
    const VolumeStatus status = site.reports.of(*other);
    if (status.errors.contains("restore"))
      throw base::ApiError(409, waits + ": " + status.errors.at("restore"));
  }
}

}  // namespace

Gate::Gate(Site& site, const Writers& writers, Freezer& freezer)
    : site_(site), writers_(writers), freezer_(freezer) {
  site.context.leadership.onChange([this] {
    if (!site_.context.nodes.clustered() || !site_.context.leadership.hasQuorum())
      confirmed_.clear();
  });
}

base::Task<> Gate::admit(std::string object, Request request) {
  if (request == Request::startExec) co_return co_await site_.pauses.resumed("");
  object = base::decodePath(object).value_or(object);
  const catalog::ContainerIndex::Entry* entry = site_.context.index.find(object).entry;
  const std::string id = entry ? entry->first : object;
  co_await site_.pauses.resumed(id);
  if (request == Request::createExec && entry) site_.pauses.noteExec(id);
  if (freezer_.isFrozen(id) && (request == Request::pause || request == Request::start))
    throw base::ApiError(409,
                         "the container is frozen, because its volume may have failed over to "
                         "another node; it continues when this node reaches a majority");
  if (freezer_.isFrozen(id) && request == Request::stop) co_await freezer_.kill(id);
  if (request == Request::pause) co_await site_.pauses.eventsShown(id);
  if (request != Request::start) co_return;
  const std::vector<std::string> names = co_await volumesOf(id);
  for (const std::string& name : names) co_await requireData(site_, name);
  for (const std::string& name : names) co_await awaitVolume(name);
}

base::Task<std::vector<std::string>> Gate::volumesOf(std::string container) {
  catalog::ContainerIndex::Container facts;
  if (const auto* entry = site_.context.index.find(container).entry;
      entry && entry->second.version) {
    facts = entry->second;
  } else {
    const catalog::NodeReply reply = co_await site_.context.nodeClient.inspect(
        catalog::NodeClient::here(), std::move(container));
    const rapidjson::Document json = base::parseJson(reply.body);
    facts.owner = site_.context.nodes.self();
    for (const rapidjson::Value& mount : base::elements(json, "Mounts")) {
      if (base::text(mount, "Type") == "bind")
        facts.binds.emplace_back(base::text(mount, "Source"));
      facts.volumes.emplace_back(base::text(mount, "Name"));
    }
  }
  co_return namesMountedBy(site_, facts);
}

bool Gate::isBusy(const Volume& volume) const {
  const bool isRestoring = volume.restore && volume.restore->phase != Restore::Phase::done;
  return site_.volumes.isHeld(volume) || isRestoring || writers_.isStopping(volume.name) ||
         areStartsDelayed(site_, volume) ||
         (site_.pauses.isActive() && site_.locks.isHeld(captureLock, volume.id));
}

base::Task<> Gate::awaitVolume(std::string name) {
  const std::string self = site_.peers.self();
  for (const Volume* volume = site_.volumes.named(name); volume;
       volume = site_.volumes.named(name)) {
    const Handover* handover = site_.volumes.handoverOf(*volume);
    const bool hasLeft =
        handover && handover->phase == Handover::Phase::committed && handover->from == self;
    const std::string& home = hasLeft ? handover->to : volume->home;
    if (hasLeft || volume->isLeftOn(self))
      throw base::ApiError(409, "volume " + name + " has moved to node " +
                                    site_.peers.nameOf(home) +
                                    ", and this container has an earlier copy of it");
    if (isBusy(*volume)) {
      if (volume->restore) refuseStalledRestore(site_, *volume);
      co_await base::sleepFor(site_.context.loop, milliseconds(50));
      continue;
    }
    if (volume->loss && !volume->isDirectory())
      throw base::ApiError(409, lossMessage(*volume, volume->loss->reason));
    if (!volume->policy.failsOver() || home != self || confirmed_.contains(volume->id)) co_return;
    const std::string doubt = "volume " + name + " may have failed over to another node: ";
    // The group's first volume is the one that a failover edits.
    for (const Volume& each : groupOf(site_, *volume)) {
      Directory::Change confirm = [&](Volume& current) { return confirmHome(current, self); };
      const std::string error =
          co_await errorOf(discardResult(site_.volumes.update(each.id, std::move(confirm))));
      if (!error.empty()) throw base::ApiError(503, doubt + error);
      confirmed_.insert(each.id);
    }
  }
}

}  // namespace storage
