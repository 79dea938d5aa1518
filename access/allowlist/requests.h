#pragma once

// The allow-list for the bodies of all requests of the Docker API except those for services. Pure.

#include <string_view>

#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"

namespace allowlist {

enum class Body {
  none,  // accepts only an empty body, {} and null
  container,
  containerUpdate,
  commit,
  exec,
  execStart,
  network,
  connect,
  disconnect,
  volume,
  data,  // a secret or a config
  login,
};

// An empty body stays empty.
Verdict checkBody(Body kind, std::string_view body, const Rules& rules);

}  // namespace allowlist
