#pragma once

// Compares a service with the Compose container that it is to replace. Pure.

#include <span>
#include <string>

namespace apps {

bool configuresRoute(const std::string& key);

// Returns what the service would have instead, or an empty string. It names no value of a variable,
// because that can be a password. `container` is its spec, `image` the inspection of its image, or
// empty, and `volumes` includes its anonymous ones.
std::string differenceFromContainer(const std::string& service, const std::string& container,
                                    const std::string& image, std::span<const std::string> volumes);

}  // namespace apps
