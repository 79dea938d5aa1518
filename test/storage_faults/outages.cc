#include "test/storage_faults/outages.h"

#include <algorithm>

#include "test/storage_faults/network.h"

namespace storage_faults {

// A third end before the others notice, and a failover takes about 15 seconds.
bool Outages::begin(Host& host, const std::string& kind, bool allowsFailover,
                    std::function<void()> repair) {
  if (std::ranges::any_of(active_, [&](const Outage& each) { return &each.host == &host; }))
    return false;
  const uint64_t longest = allowsFailover ? 35'000 : 12'000;
  const base::milliseconds length(1 + world_.draw(world_.draw(3) == 0 ? 2'000 : longest));
  world_.trace("OUTAGE of " + host.name + " for " + std::to_string(length.count()) +
               " ms: " + kind);
  world_.counts[kind]++;

  active_.push_back(
      {host, allowsFailover, std::move(repair), std::make_unique<base::Timer>(world_.loop)});
  active_.back().timer->start(length,
                              [this, &host] { hosts_.defer([this, &host] { end(host); }); });
  tellLedger();
  return true;
}

void Outages::end(Host& host) {
  const auto outage =
      std::ranges::find_if(active_, [&](const Outage& each) { return &each.host == &host; });
  if (outage == active_.end()) return;
  world_.trace("REPAIR of " + host.name);
  outage->repair();
  active_.erase(outage);
  tellLedger();
}

void Outages::tellLedger() {
  world_.ledger.setOutage(std::ranges::any_of(active_, &Outage::allowsFailover));
}

void Outages::repairAll() {
  while (!active_.empty()) end(active_.front().host);
}

void Outages::killDroverd(Host& host) {
  if (begin(host, "killed droverds", false, [&host] { host.startDroverd(); })) host.killDroverd();
}

void Outages::powerOff(Host& host) {
  if (begin(host, "power losses", true, [&host] { host.powerOn(); })) host.powerOff();
}

void Outages::disconnect(Host& host) {
  if (begin(host, "partitions", true, [&host] { setConnected(host.address, true); }))
    setConnected(host.address, false);
}

void Outages::loseDisk(Host& host, const std::string& volume) {
  if (hasLostDisk_ || !begin(host, "lost disks", true, [&host] { host.powerOn(); })) return;
  hasLostDisk_ = true;
  host.powerOff();

  const uint64_t extent = world_.draw(3);
  const std::string path = extent == 0 ? volumePath(host.name, volume) : host.name;
  world_.trace("LOST " + path + (extent == 2 ? ", with its containers" : ""));
  world_.ledger.destroy(path);
  if (extent == 2) {
    hasLostContainers_ = true;
    host.engine.containers.clear();
    host.engine.volumes.clear();
  }
  for (const auto& [name, labels] : host.engine.volumes)
    world_.disks.open(volumePath(host.name, name));
}

}  // namespace storage_faults
