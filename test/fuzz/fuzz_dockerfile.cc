// A build context, or BuildKit's responses: any bytes yield names of bounded length.

#include <string>
#include <string_view>

#include "docker/dockerfile_scanner.h"
#include "docker/resolved_images.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  docker::DockerfileScanner scanner;
  docker::ResolvedImageScanner resolved;
  resolved.readRequest("dockerfile.v0");
  for (std::string_view half : {bytes.substr(0, size / 2), bytes.substr(size / 2)}) {
    for (const std::string& name : scanner.scan(half))
      fuzz::require(!name.empty() && name.size() < 4'096);
    resolved.readRequest(half);
    for (const std::string& name : resolved.readResponse(half))
      fuzz::require(!name.empty() && name.size() < 4'096);
  }
  return 0;
}
