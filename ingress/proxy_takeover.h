#pragma once

// Stores the access control of a user's own proxy while that proxy has the entry points, and the
// user's consent to do without it. See routing/proxy_guards.h.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/catalog/context.h"
#include "ingress/balancer.h"

namespace ingress {

class ProxyTakeover {
 public:
  // Both must outlive it, and the feed be closed before this goes.
  ProxyTakeover(catalog::Context& context, const Balancer& balancer);

  // Reports that the load balancer's plan may have changed.
  void planChanged() { controller_.wake(); }
  // Lets the load balancer serve without the stored guards. Returns the response's body.
  base::Task<std::vector<std::string>> accept();

 private:
  bool hasEntry(const std::string& container, Entry::Kind kind) const;
  std::set<std::string> presentGuards() const;
  base::Task<> reconcile();

  catalog::Context& context_;
  const Balancer& balancer_;
  std::map<std::string, std::set<std::string>> guards_;  // by running proxy
  std::optional<base::Time> keptSince_;  // since when the load balancer has all entry points
  catalog::Controller controller_;
};

}  // namespace ingress
