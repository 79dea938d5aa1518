#pragma once

// Which hosts answer through the mesh, how soon, and to packets of which size: a way with a smaller
// MTU than its ends say loses large ones. Pure: answers and the time in.

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/time.h"
#include "overlay/model/address.h"

namespace overlay {

// Every host is asked this often, and silent when it has not answered for so long.
constexpr base::milliseconds probeEvery(2'000), probePatience(7'000);
// The host of a node that is down is probed more often, and is cut off after this many losses.
constexpr base::milliseconds probeDownEvery(250);
constexpr unsigned cutOffAfter = 4;

class ProbeTable {
 public:
  // Those who are asked, and the size of the largest packets; others are forgotten.
  void setPeers(const std::set<Address>& peers, uint32_t largest, base::Time now);
  const std::map<Address, base::Time>& peers() const { return since_; }
  // What to ask it with: sizes in bytes, the least first. Where large packets are lost those
  // between are among them.
  std::vector<uint32_t> sizesFor(const Address& peer, base::Time now) const;
  // One that is not asked is passed over.
  void heard(const Address& peer, uint32_t size, std::chrono::microseconds roundTrip,
             base::Time now);

  enum class Way {
    unknown,  // it was not asked for long yet
    open,
    narrow,  // only small packets come through
    closed,
  };
  Way wayTo(const Address& peer, base::Time now) const;
  // Of a way that is narrow: the largest packets that come through, in bytes. 0 as long as that is
  // not known, and for other ways.
  uint32_t widthTo(const Address& peer, base::Time now) const;
  // Of its last answer; nothing if there was none.
  std::optional<std::chrono::microseconds> roundTrip(const Address& peer) const;

  // The hosts whose node is down. One that still responds has lost only its droverd.
  void setDown(const std::set<Address>& hosts);
  // Returns those hosts, and counts a probe to each.
  std::vector<Address> probeDown();
  std::set<Address> cutOff() const;

 private:
  struct Answer {
    std::map<uint32_t, base::Time> bySize;
    std::chrono::microseconds roundTrip{0};  // of the smallest
  };
  bool isFresh(const Address& peer, uint32_t size, base::Time now) const;

  uint32_t largest_ = 0;
  std::map<Address, base::Time> since_;  // when each was asked first
  std::map<Address, Answer> answers_;
  std::map<Address, uint64_t> unanswered_;  // probes in a row, by host whose node is down
};

}  // namespace overlay
