#include "docker/resolved_images.h"

#include <algorithm>
#include <cctype>

namespace docker {
namespace {

constexpr size_t longestStepName = 512, mostReportedImages = 1'024;

void keepEnd(std::string& window) {
  window.erase(0, window.size() - std::min(window.size(), longestStepName));
}

bool isReferenceCharacter(unsigned char each) {
  return std::isalnum(each) || std::string_view("._-/:@").contains(static_cast<char>(each));
}

}  // namespace

void ResolvedImageScanner::readRequest(std::string_view bytes) {
  requestWindow_.append(bytes);
  const auto has = [this](std::string_view text) { return requestWindow_.contains(text); };
  // A solve request names its frontend, and has its options as entries of a Protobuf map.
  isBuilding_ = isBuilding_ || has("dockerfile.v0") || has("gateway.v0");
  pulls_ = pulls_ || has("image-resolve-mode\x12\x04pull");
  keepEnd(requestWindow_);
}

std::vector<std::string> ResolvedImageScanner::readResponse(std::string_view bytes) {
  constexpr std::string_view title = "] load metadata for ";
  // In a step that has started, the name is followed by the tag of its start time.
  constexpr char startedTag = '\x2a';
  if (!isBuilding_ || pulls_) return {};
  responseWindow_.append(bytes);
  std::vector<std::string> images;
  std::string_view rest = responseWindow_;
  for (size_t at = rest.find(title); at != std::string_view::npos; at = rest.find(title)) {
    rest.remove_prefix(at + title.size());
    const std::string_view limited = rest.substr(0, longestStepName - title.size());
    const auto* end = std::find_if_not(limited.begin(), limited.end(), isReferenceCharacter);
    if (end == limited.begin() || end == limited.end() || *end != startedTag) continue;
    std::string image(limited.begin(), end);
    if (reported_.size() < mostReportedImages && reported_.insert(image).second)
      images.push_back(std::move(image));
  }
  keepEnd(responseWindow_);
  return images;
}

}  // namespace docker
