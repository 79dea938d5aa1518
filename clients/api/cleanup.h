#pragma once

// The removal of unused images.

#include "clients/api/common.h"

namespace api {

struct CleanedImage {
  Text node, id, name, result, reason;
  uint64_t size = 0;
  int64_t lastUsed = 0;
  void fields(Fields& f) {
    f("Node", node)("ID", id)("Name", name)("LastUsed", lastUsed, unixTime);
    f("Size", size, "In bytes, with the layers that it shares.");
    f("Result", result).oneOf("keep remove removed failed")("Reason", reason);
  }
};

struct Cleanup {
  std::vector<CleanedImage> images;
  Texts errors;
  void fields(Fields& f) {
    f("Images", images)("Errors", errors, "Why nodes were not cleaned up.");
  }
};

}  // namespace api
