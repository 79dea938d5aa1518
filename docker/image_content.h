#pragma once

// Identifies an image in a way that both image stores share. The classic store's image ID is the
// digest of the configuration, and the containerd store's is the digest of the manifest or index,
// so one image has different IDs on different nodes. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace docker {

// With the containerd store, a pull skips a layer that the engine has with another compression
// (moby/moby#49784). Such an image runs, but the engine can neither describe nor export it.
bool isIncompleteImage(std::string_view inspection);

// Returns a hash of the layers, platform, creation time and configuration in `inspection`, a
// response to GET /images/{name}/json. The result is empty if that is no such response, or if the
// image is incomplete.
std::string imageContent(std::string_view inspection);

// Returns the digests of the uncompressed layers, from the lowest one up.
std::vector<std::string> imageLayers(std::string_view inspection);

// Returns "os/architecture" or "os/architecture/variant", or an empty string. An incomplete image
// has a platform that no node runs, so it is never the source of a copy.
inline constexpr std::string_view incompleteImagePlatform = "unknown/unknown";
std::string imagePlatform(std::string_view inspection);

}  // namespace docker
