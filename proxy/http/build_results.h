#pragma once

// Reads along with an engine's response to a build or a load, and finds the images that it has
// tagged. The response names the ID of what was built, whereas a tag may have been moved before
// anybody looks at it. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace proxy {

struct BuiltImage {
  std::vector<std::string> names;  // Engine 20.10 does not report them over gRPC
  std::vector<std::string> ids;    // the two image stores use different digests as the ID

  bool operator==(const BuiltImage&) const = default;
};

// For the lines of JSON with which POST /build responds. It skips chunk headers.
class BuildProgressScanner {
 public:
  explicit BuildProgressScanner(std::string_view query);
  std::vector<BuiltImage> scan(std::string_view bytes);

 private:
  bool endsBuild(std::string_view line);

  std::vector<std::string> names_;
  bool isQuiet_ = false;
  std::string line_, id_;
};

// For the lines of JSON with which POST /images/load responds. The results have no IDs.
class LoadProgressScanner {
 public:
  std::vector<BuiltImage> scan(std::string_view bytes);

 private:
  std::string line_;
};

// For the server's side of an HTTP/2 connection to BuildKit, on which it finds each SolveResponse.
class SolveScanner {
 public:
  std::vector<BuiltImage> scan(std::string_view bytes);

 private:
  std::optional<BuiltImage> takeFrame();

  std::string frame_;  // as much as has arrived
  // The start of each open stream's first message, or nothing once that has been read.
  std::map<uint32_t, std::optional<std::string>> messages_;
};

}  // namespace proxy
