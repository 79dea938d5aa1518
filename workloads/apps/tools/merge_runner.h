#pragma once

// Runs drover-merge on this node. It works in a container of its own, because droverd has no access
// to the files of volumes, and so that a link in a volume has no meaning on the host. The functions
// throw base::ApiError.

#include <map>
#include <optional>
#include <string>

#include "cluster/catalog/node_client.h"
#include "workloads/apps/merge/merge.h"
#include "workloads/apps/tools/content_store.h"
#include "workloads/orchestrator/images/embedded_image.h"
#include "workloads/services/spec/image_user.h"

namespace apps {

class MergeRunner {
 public:
  explicit MergeRunner(catalog::NodeClient client);

  // `job.volume` is the name of a volume. One that does not exist has an empty report. Only one job
  // may run for a store at a time.
  base::Task<MergeReport> run(ContentStore store, MergeJob job);
  // Returns nothing if the container's image does not know its user.
  base::Task<std::optional<services::UserIds>> userOf(std::string container);

 private:
  base::Task<std::string> readPasswd(std::string image);
  base::Task<catalog::NodeReply> call(const char* method, std::string target,
                                      std::string body = {}) const;

  catalog::NodeClient client_;
  orchestrator::EmbeddedImage image_;
  std::map<std::string, std::string> passwd_;  // by the ID of an image
};

}  // namespace apps
