#pragma once

// What registries tell when an image was pushed: Docker Hub's webhooks, GitHub's events package and
// registry_package, Quay's notifications, and those of CNCF Distribution, which many others have
// from it. Pure.

#include <optional>
#include <string_view>
#include <vector>

#include "docker/image_reference.h"

namespace services {

// Which images the message tells of, each with its tag. Nothing if it is no registry's.
std::optional<std::vector<docker::ImageReference>> pushedImages(std::string_view message);

}  // namespace services
