#pragma once

// Keeps a project or a volume protected while the node with its privileged container is down. A
// droverd that starts then may get no records of that node, so each node stores which projects and
// volumes of its containers are protected. An entry is never changed, because only creating an
// object needs no quorum.

#include <functional>
#include <string>

#include "proxy/guard/container_verdicts.h"

namespace proxy {

class StoredProtection {
 public:
  // Returns whether the object is protected, and throws base::ApiError if that cannot be told.
  using Judge = std::function<base::Task<bool>(Dependency object)>;
  // `c` must outlive it.
  StoredProtection(catalog::Context& c, Judge judge);

  // Returns an empty string unless a node whose records are missing has stored the object.
  std::string whyProtected(const Dependency& object) const;

 private:
  base::Task<> reconcile();

  catalog::Context& c_;
  const Judge judge_;
  catalog::Controller controller_;
};

}  // namespace proxy
