#pragma once

// Translates the labels of Traefik 1 (frontends) into those of Traefik 2 (routers). Pure.

#include <string>
#include <vector>

#include "labels/rule.h"

namespace labels {

// Returns the labels with each frontend replaced by a router, a service and middlewares, named
// after `name`. Labels without an equivalent stay. If one of them guards access, the router gets a
// middleware that does not exist, which keeps it closed. Throws Problem for a rule without an
// equivalent.
Labels withTraefik1Translated(Labels labels, const std::string& name);

}  // namespace labels
