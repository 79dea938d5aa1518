#include "cluster/catalog/image_copies.h"

#include <algorithm>

namespace catalog {

void ImageCopies::put(const cluster::NodeId& owner, const std::string& image,
                      const ImageFacts& facts) {
  Copy& copy = images_[image][owner] = {facts.content, {}};
  for (size_t i = facts.tags; i < facts.names.size(); i++)
    copy.digests.push_back(facts.names[i].substr(facts.names[i].find('@') + 1));
}

void ImageCopies::erase(const cluster::NodeId& owner, const std::string& image) {
  auto found = images_.find(image);
  if (found == images_.end()) return;
  found->second.erase(owner);
  if (found->second.empty()) images_.erase(found);
}

std::set<std::string_view> ImageCopies::keysOf(std::string_view image) const {
  std::set<std::string_view> keys;
  auto found = images_.find(image);
  if (found == images_.end()) return keys;
  for (const auto& [owner, copy] : found->second) {
    if (!copy.content.empty()) keys.insert(copy.content);
    keys.insert(copy.digests.begin(), copy.digests.end());
  }
  return keys;
}

bool ImageCopies::isSame(std::string_view image, std::string_view other) const {
  if (image == other) return true;
  const std::set<std::string_view> keys = keysOf(image), others = keysOf(other);
  return std::any_of(keys.begin(), keys.end(), [&](auto each) { return others.contains(each); });
}

std::string ImageCopies::contentOf(std::string_view image) const {
  auto found = images_.find(image);
  if (found == images_.end()) return {};
  for (const auto& [owner, copy] : found->second) {
    if (!copy.content.empty()) return copy.content;
  }
  return {};
}

std::string ImageCopies::idOn(const cluster::NodeId& node, std::string_view image) const {
  if (auto found = images_.find(image); found != images_.end() && found->second.contains(node))
    return found->first;
  for (const auto& [id, copies] : images_) {
    if (copies.contains(node) && isSame(id, image)) return id;
  }
  return {};
}

}  // namespace catalog
