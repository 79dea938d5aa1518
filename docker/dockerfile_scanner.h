#pragma once

// Finds the images that a Dockerfile names, in the bytes that a build client sends.
//
// The classic builder gets the Dockerfile inside a tar archive, and BuildKit gets it inside nested
// gRPC streams. Both carry its text unchanged, so the scanner looks for the instructions and
// ignores the framing. It may also report names from other files; callers fetch only images that
// exist. It finds nothing in a compressed context. Pure.

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace docker {

class DockerfileScanner {
 public:
  using Arguments = std::map<std::string, std::string, std::less<>>;
  // `buildArgs` take precedence over the defaults of ARG instructions.
  explicit DockerfileScanner(Arguments buildArgs = {}) : arguments_(std::move(buildArgs)) {}

  // Takes the next bytes. Returns the operands of FROM, --from= and from=, and the values of
  // BuildKit's build arguments. A name may be returned more than once.
  std::vector<std::string> scan(std::string_view bytes);

 private:
  void readArg(std::string_view rest);
  std::string expand(std::string_view operand) const;

  Arguments arguments_;
  std::string window_;  // the end of the previous bytes, in which an instruction may have begun
};

}  // namespace docker
