#pragma once

// Calls that all nodes answer together: each gives its own part, and those are merged. A node that
// does not answer is missing from lists and sums, with a word in the log, but its networks and
// volumes are known by its records.

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/api_versions.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/catalog/merge.h"
#include "docker/filtered_query.h"
#include "docker/object_kind.h"
#include "proxy/api/api_context.h"

namespace proxy {

// How long a node may take over what walks through its disk.
inline constexpr base::milliseconds diskTimeout(120'000);

class AllNodes {
 public:
  // All must outlive it. Bodies that have to be understood may have `maxBody` bytes.
  struct Parts : ApiContext {
    catalog::ApiVersions& apiVersions;
  };
  explicit AllNodes(Parts parts) : parts_(parts) {}

  // Makes one answer of those that the nodes gave.
  using Merge = std::function<std::string(const std::vector<catalog::NodeAnswer>& answers)>;
  struct Options {
    bool takesNodeFilter = true;  // `filter node=` says which nodes are asked
    bool walksDisk = false;       // which takes its time
    std::optional<docker::ObjectKind>
        listed;  // the kind of which records know what silent nodes have
    std::set<std::string> skippedNodes = {};  // by ID
  };

  // Asks each node what the client asks, and answers the client with what `merge` makes of it.
  base::Task<> answer(Exchange& exchange, RouteMatch match, Options options, Merge merge);
  // The same for POST /KIND/prune.
  base::Task<> prune(Exchange& exchange, RouteMatch match, std::string_view kind);

 private:
  std::vector<catalog::NodeAnswer> recorded(const std::vector<catalog::NodeReply>& replies,
                                            const Options& options,
                                            const std::optional<docker::FilteredQuery>& query);

  Parts parts_;
};

}  // namespace proxy
