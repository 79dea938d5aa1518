#include "labels/quantity.h"

#include "labels/text.h"

#include <utility>

namespace labels {

std::optional<bool> parseBoolean(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> words[] = {
      {"true", "false"}, {"yes", "no"}, {"on", "off"}, {"t", "f"}, {"y", "n"}, {"1", "0"}};
  text = trimmed(text);
  for (const auto& [yes, no] : words) {
    if (equalIgnoringCase(text, yes)) return true;
    if (equalIgnoringCase(text, no)) return false;
  }
  return std::nullopt;
}

}  // namespace labels
