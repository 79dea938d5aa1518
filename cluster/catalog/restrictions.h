#pragma once

// What this node's environment allows its non-admin users. auth::Module keeps it up to date.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/task.h"
#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"

namespace catalog {

struct Limits {
  uint64_t containers = 5'000;  // including the replicas that services request
  uint64_t networks = 200;
  uint64_t services = 500;
  uint64_t objects = 10'000;           // of the cluster's store, which all environments share
  uint64_t data = uint64_t{64} << 20;  // bytes of specs, secrets and configs

  bool operator==(const Limits&) const = default;
};

// Knows which objects non-admins can only view. Each function returns why the object is protected,
// or an empty string, and throws base::ApiError if a node that has the object does not respond.
class ProtectedObjects {
 public:
  virtual ~ProtectedObjects() = default;
  // Considers every reading of the name: a name, an ID or a prefix of one, on any node.
  virtual base::Task<std::string> whyProtected(allowlist::Reference reference) = 0;
  // For a Compose project or a stack, which is protected as a whole if any part of it is.
  virtual base::Task<std::string> whyGroupProtected(std::string name) = 0;

  // These two are for the load balancer. They take full IDs, and judge a task by its service.

  // Returns whether each container is protected, and leaves out those of which it cannot tell.
  virtual base::Task<std::map<std::string, bool>> areProtected(std::vector<std::string> ids) = 0;
  // Returns whether the container's own configuration fails the allow-list. It reads only
  // records, so it needs no other node.
  virtual bool isPrivileged(const std::string& id) = 0;
};

struct Restrictions {
  allowlist::Rules rules;
  Limits limits;
  bool hasNonAdmins = false;                        // a role binding applies to the environment
  bool hasDeployers = false;                        // it has or has had a member or an owner
  std::map<std::string, std::string> registryAuth;  // X-Registry-Auth, by registry host

  std::vector<std::function<void()>> listeners;  // called after each change
  ProtectedObjects* protectedObjects = nullptr;  // set by the last module
};

}  // namespace catalog
