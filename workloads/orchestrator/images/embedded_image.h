#pragma once

// An image whose files droverd embeds. Members can load another image under any name, so each run
// of droverd imports its own, and uses it by its ID.

#include <string>
#include <string_view>

#include "cluster/catalog/node_client.h"

namespace orchestrator {

class EmbeddedImage {
 public:
  // `name` is a word. `archive` is a tar archive that outlives this.
  EmbeddedImage(catalog::NodeClient client, std::string name, std::string_view archive)
      : client_(client), name_(std::move(name)), archive_(archive) {}

  // Returns its ID, and imports it if this node's engine lacks it. Throws base::ApiError.
  base::Task<std::string> ensure();

 private:
  base::Task<catalog::NodeReply> call(base::HttpCall request) const;

  catalog::NodeClient client_;
  std::string name_;
  std::string_view archive_;
  std::string id_;
};

}  // namespace orchestrator
