#pragma once

// A container can have routes in several dialects. The password and the address list in drover's
// labels must also hold where one of its other routes gets the same requests. Pure.

#include <string>

#include "labels/routes.h"

namespace ingress {

// Adds those guards to the other routers of one container, for the requests that they share.
void extendOwnGuards(labels::Routes& routes);

// Returns how the name of each middleware begins that carries this router's guards to another one.
std::string guardsPrefixOf(const labels::Router& own);

}  // namespace ingress
