#pragma once

// Asks one server once whether it is well: whether it accepts a connection or, by HTTP/1.1
// (RFC 9112), with which status it answers. Redirects are not followed, and bodies not read.

#include <cstdint>
#include <string>

#include "base/loop.h"
#include "base/task.h"
#include "labels/health_check.h"

namespace health {

struct Probed {
  bool passed = false;
  std::string said;  // "200 OK", or why there was no answer
};

// `address` is a number. Ends within check.timeout; throws nothing. The loop must outlive it.
base::Task<Probed> probe(base::Loop& loop, labels::HealthCheck check, std::string address,
                         uint16_t port);

// What is sent by HTTP.
std::string requestOf(const labels::HealthCheck& check, const std::string& address, uint16_t port);

}  // namespace health
