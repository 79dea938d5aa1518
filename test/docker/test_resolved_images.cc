// The step names are those that Buildx prints, and the tags are those of BuildKit's control.proto.

#include "docker/resolved_images.h"

#include <criterion/criterion.h>

#include <string>
#include <string_view>
#include <vector>

namespace {

using ResolvedNames = std::vector<std::string>;

constexpr std::string_view resolvingSteps =
    "[internal] load metadata for docker.io/library/base:1\x2a\x0c"
    "[context tools] load metadata for tools:2\x2a\x0c"
    "[internal] load metadata for docker.io/library/base:1\x2a\x0c"
    "[1/2] FROM docker.io/library/other:3\x2a\x0c";

ResolvedNames resolvedAfter(std::string_view request, size_t step = 4'096) {
  docker::ResolvedImageScanner scanner;
  for (size_t at = 0; at < request.size(); at += step)
    scanner.readRequest(request.substr(at, step));
  ResolvedNames names;
  for (size_t at = 0; at < resolvingSteps.size(); at += step) {
    for (std::string& each : scanner.readResponse(resolvingSteps.substr(at, step)))
      names.push_back(std::move(each));
  }
  return names;
}

}  // namespace

Test(resolved_images, each_image_is_found_once_wherever_the_bytes_are_cut) {
  const ResolvedNames expected{"docker.io/library/base:1", "tools:2"};
  for (size_t step = 1; step < 80; step++)
    cr_expect(resolvedAfter("dockerfile.v0", step) == expected, "%zu", step);
}

Test(resolved_images, the_history_and_a_build_that_pulls_have_none) {
  cr_expect(resolvedAfter("/moby.buildkit.v1.Control/Status").empty());
  cr_expect(resolvedAfter("dockerfile.v0 image-resolve-mode\x12\x04pull").empty());
}
