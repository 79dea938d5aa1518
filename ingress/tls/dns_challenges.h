#pragma once

// The DNS zones of the cluster, as certificate orders use them for DNS-01 (RFC 8555, section 8.4).

#include <string>

#include "base/task.h"

namespace ingress {

class DnsChallenges {
 public:
  virtual ~DnsChallenges() = default;
  // Returns whether a zone answers the challenge for this host or wildcard.
  virtual bool answers(const std::string& host) const = 0;
  // Adds a value to the host's challenge record, and waits until the zone's servers have it.
  // Both throw base::ApiError.
  virtual base::Task<> publish(std::string host, std::string value) = 0;
  virtual base::Task<> withdraw(std::string host, std::string value) = 0;
};

}  // namespace ingress
