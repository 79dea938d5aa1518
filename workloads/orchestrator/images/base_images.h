#pragma once

// Brings the images that a build starts from to this node. The engine would otherwise use its own
// image of that name, even if another node has moved the tag since.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/transfer.h"
#include "cluster/catalog/context.h"
#include "workloads/orchestrator/images/image_transfer.h"

namespace orchestrator {

class BaseImages {
 public:
  // Both must outlive it.
  BaseImages(catalog::Context& c, ImageTransfer& transfer) : c_(c), transfer_(transfer) {}

  // Copies the image here if only other nodes have it. Throws base::ApiError if the copy fails.
  base::Task<> fetch(std::string image);
  // The same, but it logs a failure. Returns why the engine still has an outdated image of this
  // name, or an empty string.
  base::Task<std::string> provide(std::string image);

  struct Guard {
    base::Transfer::Inspect request, response;
  };
  using OnRefusal = std::function<void(const std::string& reason)>;
  // Returns the functions that read along with a gRPC connection to BuildKit. If a build has
  // resolved an outdated image, `response` tells the client why and throws base::StreamError.
  // `client` must outlive the functions.
  Guard guard(base::Stream& client, OnRefusal onRefusal = nullptr);

 private:
  base::Task<> refuseOutdated(std::vector<std::string> images, base::Stream& client,
                              OnRefusal onRefusal);

  catalog::Context& c_;
  ImageTransfer& transfer_;
};

}  // namespace orchestrator
