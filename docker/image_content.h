#pragma once

// Identifies an image in a way that both image stores share. The classic store's image ID is the
// digest of the configuration, and the containerd store's is the digest of the manifest or index,
// so one image has different IDs on different nodes. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace docker {

// Returns a hash of the layers, platform, creation time and configuration in `inspection`, a
// response to GET /images/{name}/json. The result is empty if that is no such response.
std::string imageContent(std::string_view inspection);

// Returns the digests of the uncompressed layers, from the lowest one up.
std::vector<std::string> imageLayers(std::string_view inspection);

// Returns "os/architecture" or "os/architecture/variant", or an empty string.
std::string imagePlatform(std::string_view inspection);

}  // namespace docker
