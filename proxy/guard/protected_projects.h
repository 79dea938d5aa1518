#pragma once

// Keeps a Compose project protected while the node with its privileged container is down. A droverd
// that starts then has no records of that node, so each node stores which of its containers'
// projects are protected. An entry is never changed, because only creating an object needs no
// quorum.

#include <functional>
#include <string>

#include "catalog/context.h"

namespace proxy {

class ProtectedProjects {
 public:
  // Returns whether the project is protected, and throws base::ApiError if that cannot be told.
  using Judge = std::function<base::Task<bool>(std::string project)>;
  // `c` must outlive it.
  ProtectedProjects(catalog::Context& c, Judge judge);

  // Returns an empty string unless a node whose records are missing has stored the project.
  std::string whyProtected(const std::string& project) const;

 private:
  base::Task<> reconcile();

  catalog::Context& c_;
  const Judge judge_;
  catalog::Controller controller_;
};

}  // namespace proxy
