#include "overlay/datapath/probe_table.h"

namespace overlay {
namespace {

// What every way has to let through (RFC 8200, section 5), and the steps from there.
constexpr uint32_t leastWidth = 1280, step = 20;

}  // namespace

void ProbeTable::setPeers(const std::set<Address>& peers, uint32_t largest, base::Time now) {
  // To another size nobody has had the time to answer.
  if (largest_ != largest) since_.clear();
  largest_ = largest;
  std::erase_if(since_, [&](const auto& each) { return !peers.contains(each.first); });
  std::erase_if(answers_, [&](const auto& each) { return !peers.contains(each.first); });
  for (const Address& each : peers) since_.try_emplace(each, now);
}

std::vector<uint32_t> ProbeTable::sizesFor(const Address& peer, base::Time now) const {
  std::vector<uint32_t> sizes{0};
  for (uint32_t size = leastWidth; wayTo(peer, now) == Way::narrow && size < largest_; size += step)
    sizes.push_back(size);
  sizes.push_back(largest_);
  return sizes;
}

void ProbeTable::heard(const Address& peer, uint32_t size, std::chrono::microseconds roundTrip,
                       base::Time now) {
  if (auto down = unanswered_.find(peer); down != unanswered_.end()) down->second = 0;
  if (!since_.contains(peer)) return;
  Answer& answer = answers_[peer];
  answer.bySize[size] = now;
  if (size == 0) answer.roundTrip = roundTrip;
}

bool ProbeTable::isFresh(const Address& peer, uint32_t size, base::Time now) const {
  auto answer = answers_.find(peer);
  if (answer == answers_.end()) return false;
  auto heard = answer->second.bySize.find(size);
  return heard != answer->second.bySize.end() && now < heard->second + probePatience;
}

ProbeTable::Way ProbeTable::wayTo(const Address& peer, base::Time now) const {
  auto since = since_.find(peer);
  if (since == since_.end()) return Way::unknown;
  bool small = isFresh(peer, 0, now);
  if (isFresh(peer, largest_, now)) return Way::open;
  if (now < since->second + probePatience) return small ? Way::open : Way::unknown;
  return small ? Way::narrow : Way::closed;
}

uint32_t ProbeTable::widthTo(const Address& peer, base::Time now) const {
  if (wayTo(peer, now) != Way::narrow) return 0;
  const std::map<uint32_t, base::Time>& bySize = answers_.at(peer).bySize;
  for (auto size = bySize.rbegin(); size != bySize.rend(); ++size) {
    if (isFresh(peer, size->first, now)) return size->first;
  }
  return 0;
}

std::optional<std::chrono::microseconds> ProbeTable::roundTrip(const Address& peer) const {
  auto answer = answers_.find(peer);
  if (answer == answers_.end() || !answer->second.bySize.contains(0)) return std::nullopt;
  return answer->second.roundTrip;
}

void ProbeTable::setDown(const std::set<Address>& hosts) {
  std::erase_if(unanswered_, [&](const auto& each) { return !hosts.contains(each.first); });
  for (const Address& each : hosts) unanswered_.try_emplace(each, 0);
}

std::vector<Address> ProbeTable::probeDown() {
  std::vector<Address> hosts;
  for (auto& [host, count] : unanswered_) {
    count++;
    hosts.push_back(host);
  }
  return hosts;
}

std::set<Address> ProbeTable::cutOff() const {
  std::set<Address> hosts;
  // The latest probe may still be on its way.
  for (const auto& [host, count] : unanswered_) {
    if (count > cutOffAfter) hosts.insert(host);
  }
  return hosts;
}

}  // namespace overlay
