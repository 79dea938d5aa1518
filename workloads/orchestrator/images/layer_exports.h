#pragma once

// Serves other nodes the layers of an image that they lack.
//
// An archive says only at its end which file is which layer, so it is written to a file without a
// name first. Nodes that send the same request share that file, which goes when it is idle.

#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/fd.h"
#include "base/keyed_lock.h"
#include "docker/engine.h"
#include "workloads/orchestrator/images/partial_archive.h"

namespace orchestrator {

class LayerExports {
 public:
  static constexpr const char* route = "/drover/v1/images/exports";
  static constexpr uint64_t maxRead = uint64_t{4} << 20;  // bytes

  // `loop` and `engine` must outlive it. The files are in the file system of `directory`.
  LayerExports(base::Loop& loop, docker::Engine& engine, std::string directory);

  // Takes a LayerRequest, and returns {"id": ..., "ranges": [{"offset": ..., "length": ...}],
  // "blobs": [...]}. The bytes of these ranges are the archive. Both functions throw
  // base::ApiError.
  base::Task<std::string> create(std::string request);
  base::Task<std::string> read(std::string id, ByteRange range);

 private:
  using File = std::shared_ptr<const base::Fd>;  // shared with work on other threads
  struct Export {
    File file;
    std::vector<ByteRange> ranges;
    std::vector<LayerBlob> blobs;
    base::Time lastUsed;
  };

  base::Task<Export> write(LayerRequest request);
  std::set<std::string> pathsOfOmittedLayers(const LayerRequest& request) const;
  void removeIdle();

  base::Loop& loop_;
  docker::Engine& engine_;
  const std::string directory_;
  base::KeyedLock locks_;
  std::map<std::string, Export> exports_;
  // By diff ID, the name in earlier archives. With it, a layer that is not sent is not written.
  std::map<std::string, std::string> layerPaths_;
  base::Timer idleTimer_;
};

}  // namespace orchestrator
