#include "operations/alerts/fields.h"

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/duration.h"

namespace alerts {

const std::string& checkedLine(const std::string& text, const char* name) {
  if (boundedText(text, maxObjectName) != text)
    throw base::ApiError(400, std::string(name) + " must be one line of at most 256 bytes");
  return text;
}

seconds checkedDuration(const std::string& text, const char* name) {
  const auto duration = base::parseLongDuration(text);
  if (!duration || duration->count() < 0 || *duration > std::chrono::days(365))
    throw base::ApiError(
        400, std::string(name) + " must be a duration such as 30s, 5m or 2h, and at most 365d");
  return std::chrono::ceil<seconds>(*duration);
}

std::string boundedText(std::string text, size_t limit) {
  std::ranges::replace_if(
      text, [](unsigned char each) { return each < ' '; }, ' ');
  if (text.size() <= limit) return text;
  while (limit > 0 && (static_cast<unsigned char>(text[limit]) & 0xC0U) == 0x80U) limit--;
  text.resize(limit);
  return text;
}

std::string shortIdOf(std::string_view text) {
  return base::sha256(text).substr(0, 12);
}

}  // namespace alerts
