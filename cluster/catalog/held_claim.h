#pragma once

// A claim that the cluster granted, for as long as what it is for is being made: that may take
// longer than a grant lasts, so it is renewed. It is given back when this goes, unless it was
// handed on to who sees to it from then on.

#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "cluster/claim_service.h"
#include "cluster/nodes.h"

namespace catalog {

// A claim is renewed this often, well within ClaimOptions::keepFor.
inline constexpr base::milliseconds renewEvery(3'000);
// By then everyone knows the record that stands for a name, if all goes well. In this rhythm it is
// looked for, and in the other while its node is down.
inline constexpr base::milliseconds recordKnown(500);
inline constexpr base::milliseconds recordLate(3'000);
// After so many looks an object that is there has no record: so many may be there that one more has
// none.
inline constexpr int recordLooks = 20;
// Looks at which an engine has to say that it has no such object before we believe that it will not
// have it either: it may be making it.
inline constexpr int absencesOfUncertain = 10;

// For how long after its first try a claim is tried again that ended as
// `unreachable`: while nodes answer but abstain, since their hosts have just been booted, until
// they grant again (ClaimOptions::keepFor); else not for long.
base::milliseconds patienceFor(const cluster::ClaimResult& unreachable);

class HeldClaim {
 public:
  // All must outlive it.
  HeldClaim(base::Loop& loop, const cluster::Nodes& nodes, cluster::ClaimService& claims,
            base::Log& log);
  HeldClaim(const HeldClaim&) = delete;
  HeldClaim& operator=(const HeldClaim&) = delete;
  ~HeldClaim();

  // It was granted. Called once.
  void granted(std::string key, std::string holder);
  // It is neither renewed nor given back from now on. Its holder; empty if it was never granted.
  std::string handOn();

 private:
  void renewLater();
  base::Task<> renew();

  const cluster::Nodes& nodes_;
  cluster::ClaimService& claims_;
  base::Log& log_;
  std::string key_;
  std::string holder_;  // empty: there is nothing to give back
  base::Timer timer_;
  base::Scope renewing_;
};

}  // namespace catalog
