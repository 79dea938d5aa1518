#pragma once

// Which image IDs are copies of one image. Two images are the same if they have the same content
// (docker/image_content.h), or the same registry digest, as the platform variants of one tag do.
// Pure.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/image_record.h"
#include "cluster/types.h"

namespace catalog {

// Maps an engine's image ID to the ID that clients see. It has only the IDs that differ.
using ShownImageIds = std::map<std::string, std::string, std::less<>>;

class ImageCopies {
 public:
  void put(const cluster::NodeId& owner, const std::string& image, const ImageFacts& facts);
  void erase(const cluster::NodeId& owner, const std::string& image);

  bool isSame(std::string_view image, std::string_view other) const;
  // Returns an empty string if no node has published it.
  std::string contentOf(std::string_view image) const;
  // Returns the ID under which `node` has this image, or an empty string.
  std::string idOn(const cluster::NodeId& node, std::string_view image) const;

 private:
  struct Copy {
    std::string content;
    std::vector<std::string> digests;
  };
  using Copies = std::map<cluster::NodeId, Copy>;
  std::set<std::string_view> keysOf(std::string_view image) const;

  std::map<std::string, Copies, std::less<>> images_;  // by ID
};

}  // namespace catalog
