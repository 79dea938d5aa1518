#pragma once

// Asks a registry which digest a tag has, with a HEAD request (OCI Distribution Specification,
// "Checking if content exists"). The engine's /distribution endpoint downloads the manifest, which
// Docker Hub counts as a pull. A HEAD request is not counted.

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "docker/image_reference.h"

namespace services {

struct TagLookup {
  std::string digest;  // empty: the lookup failed
  std::string fault = {};
  bool isRateLimited = false;
  std::optional<std::chrono::seconds> retryAfter = {};
};

struct RegistryRequest {
  std::string url;
  bool isHead = true;  // otherwise GET
  std::vector<std::string> headers = {};
  bool verifiesTls = true;
};
// Returns the response's head and body as text, or an empty string if there is no response.
using SendToRegistry = std::function<std::string(const RegistryRequest&)>;
// Sends it with curl. Blocks.
std::string sendWithCurl(const RegistryRequest& request);

// `auth` is an X-Registry-Auth value or empty. `engineInfo` is the engine's GET /info, which names
// the insecure registries and the mirrors. The result is empty if only the engine can do the
// lookup, because it needs a mirror, a proxy, a certificate or an OAuth token of the engine's.
std::optional<TagLookup> lookUpTag(const docker::ImageReference& image, std::string_view auth,
                                   std::string_view engineInfo, const SendToRegistry& send);

}  // namespace services
