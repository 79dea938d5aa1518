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
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace docker {

class DockerfileScanner {
 public:
  using Arguments = std::map<std::string, std::string, std::less<>>;
  using Values = std::vector<std::string>;
  // BuildKit gets a build's arguments and its Dockerfile on two connections, and nothing that the
  // scanner reads ties them together. Scanners therefore share the arguments that they have seen.
  using SeenArguments = std::map<std::string, Values, std::less<>>;

  // `buildArgs` take precedence over the defaults of ARG instructions.
  explicit DockerfileScanner(Arguments buildArgs = {}, std::shared_ptr<SeenArguments> seen =
                                                           std::make_shared<SeenArguments>())
      : given_(std::move(buildArgs)), seen_(std::move(seen)) {}

  // Takes the next bytes. Returns the operands of FROM, --from= and from=, for each value that
  // their variables may have. It also returns the images of BuildKit's named contexts. A name
  // may be returned more than once.
  std::vector<std::string> scan(std::string_view bytes);
  // Returns the values of BuildKit's build arguments that were scanned since the last call. They
  // may name images, and they may be secret.
  Values takeArguments() { return std::exchange(arguments_, {}); }

 private:
  void readDefaults(std::string_view rest);
  void remember(std::string_view name, std::string_view value);
  Values valuesOf(std::string_view name) const;
  Values substitute(std::string_view reference) const;
  Values expand(std::string_view operand) const;

  Arguments given_;
  std::map<std::string, Values, std::less<>> defaults_;
  std::shared_ptr<SeenArguments> seen_;
  Values arguments_;
  std::string window_;  // the end of the previous bytes, in which an instruction may have begun
};

}  // namespace docker
