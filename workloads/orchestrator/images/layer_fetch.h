#pragma once

// Fetches from another node only those layers of an image that our engine lacks.

#include <map>
#include <string>
#include <vector>

#include "base/http_client.h"
#include "base/task.h"
#include "cluster/catalog/image_record.h"
#include "workloads/orchestrator/images/image_archive.h"
#include "workloads/orchestrator/images/transfer_progress.h"

namespace orchestrator {

class LayerFetch {
 public:
  // Both must outlive it.
  LayerFetch(base::HttpClient& engine, const catalog::InspectedImages& ours)
      : engine_(engine), ours_(ours) {}

  // Returns false if none of our images shares a layer with this one. After that, and after an
  // exception, the engine needs the whole image. The references must outlive the task.
  base::Task<bool> fetch(base::HttpClient& source, std::string image, TransferProgress& progress);

 private:
  base::Task<std::vector<LayerBlob>> blobsOf(std::string id, std::vector<std::string> diffIds);

  base::HttpClient& engine_;
  const catalog::InspectedImages& ours_;
  std::map<std::string, std::vector<LayerBlob>> blobs_;  // by the ID of one of our images
};

}  // namespace orchestrator
