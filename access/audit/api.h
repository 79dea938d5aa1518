#pragma once

// The routes that read and verify the logs of all nodes, and this node's part in them. A node
// whose log is disabled responds from the files that it has.

#include <optional>
#include <string>
#include <vector>

#include "access/audit/chain_check.h"
#include "access/audit/journal.h"
#include "access/audit/scan.h"
#include "base/semaphore.h"
#include "clients/api/access.h"
#include "cluster/catalog/context.h"

namespace audit {

class Api {
 public:
  // `c` and `journal` must outlive it. The journal is null while the log is disabled.
  Api(catalog::Context& c, const std::unique_ptr<Journal>& journal, std::string directory);

 private:
  // One node's part of a request. It takes and returns the text that nodes exchange.
  using Part = base::Task<std::string> (Api::*)(std::string request);
  struct Call {
    cluster::Node node;
    std::string request;
    std::optional<std::string> response = {};
    std::string error = {};  // set if the node responded with an error
  };

  base::Task<catalog::Content<api::AuditEntry>> query(const catalog::ApiRequest& request);
  void restrict(Scan& scan, const catalog::Principal& principal) const;
  base::Task<api::AuditVerification> verify();

  base::Task<> callAll(std::vector<Call>& calls, std::string_view route, Part part,
                       base::milliseconds timeout);
  base::Task<> callOne(Call& call, std::string_view route, Part part, base::milliseconds timeout);
  base::Task<std::string> runPart(Part part, std::string request);
  base::Task<std::string> scanPart(std::string request);
  base::Task<std::string> chainPart(std::string request);
  base::Task<std::string> headsPart(std::string request);

  catalog::Context& c_;
  const std::unique_ptr<Journal>& journal_;
  const std::string directory_;
  base::Semaphore readers_{2};  // of the four threads that also sync files and resolve names
};

}  // namespace audit
