#include "docker/built_image.h"

#include <cctype>

namespace docker {
namespace {

// A part of a repository has lowercase letters and digits, with separators only between them.
std::string repositoryPart(std::string_view name) {
  constexpr size_t maxPart = 100;
  std::string part;
  for (const unsigned char each : name.substr(0, maxPart)) {
    if (std::isalnum(each)) {
      part += static_cast<char>(std::tolower(each));
    } else if (!part.empty() && part.back() != '-') {
      part += '-';
    }
  }
  if (part.ends_with('-')) part.pop_back();
  return part.empty() ? "service" : part;
}

}  // namespace

std::string builtImageName(std::string_view stack, std::string_view service, std::string_view tag) {
  return (std::string(builtImagePrefix) + repositoryPart(stack) + "/" + repositoryPart(service) +
          ":")
      .append(tag);
}

}  // namespace docker
