#pragma once

// Finds the images that BuildKit resolves for a build, in the bytes of a gRPC connection to it.
// BuildKit reports each as a step named "load metadata for IMAGE", so these names are exact, but
// they come too late to fetch the images. Pure.

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace docker {

class ResolvedImageScanner {
 public:
  // Takes the client's next bytes.
  void readRequest(std::string_view bytes);
  // Takes the engine's next bytes, and returns each name once. It returns none if the client has
  // started no build, as when it reads the history, or if the build pulls its images.
  std::vector<std::string> readResponse(std::string_view bytes);

 private:
  bool isBuilding_ = false, pulls_ = false;
  std::string requestWindow_, responseWindow_;  // the ends of the previous bytes
  std::set<std::string> reported_;
};

}  // namespace docker
