#include "labels/protected_label.h"

#include "base/spelling.h"
#include "labels/problem.h"

namespace labels {

std::string protectedLabelError(const rapidjson::Value& object) {
  constexpr std::string_view prefix = "io.drover.";
  for (const auto& [name, value] : base::textMap(object, "Labels")) {
    // Any other value that is not false protects.
    if (name == protectedLabel && value.empty()) return "label " + name + " must be true or false";
    const std::string lower = lowered(name);
    if (name != protectedLabel && lower.starts_with(prefix) &&
        !base::nearest(lower.substr(prefix.size()), {"protected"}).empty())
      return Problem{name, 0, "unknown label", protectedLabel}.message();
  }
  return {};
}

}  // namespace labels
