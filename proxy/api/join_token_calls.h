#pragma once

// The routes under /drover/join-tokens: join tokens with an expiry time and a number of uses.

#include "cluster/catalog/context.h"

namespace proxy {

void addJoinTokenRoutes(catalog::Context& c);

}  // namespace proxy
