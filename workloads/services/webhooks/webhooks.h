#pragma once

// Makes webhooks (webhook.h), and does what they are for when they are called, on whichever node.
// All throw base::ApiError.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "clients/api/webhooks.h"
#include "cluster/catalog/api_routes.h"
#include "cluster/catalog/object_store.h"
#include "workloads/services/store/image_update.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/service_edits.h"
#include "workloads/services/webhooks/webhook.h"

namespace services {

inline constexpr size_t maxWebhookBody = 1024 * 1024;  // bytes; GitHub's are the largest by far

// What the sync action needs from the stacks, which are built on services.
class GitStacks {
 public:
  virtual ~GitStacks() = default;
  // Throws unless the stack is deployed from Git.
  virtual void requireLink(const std::string& stack) const = 0;
  virtual base::Task<> requireUnprotected(std::string stack) const = 0;
  // Starts a sync, and returns before it ends. Throws if this node has no quorum.
  virtual void startSync(const std::string& stack) = 0;
};

// What the scale-pool action needs from the node pools, which are built on services.
struct PoolScaler {
  using Size = std::function<uint64_t(uint64_t present)>;
  std::function<bool(const std::string& pool)> exists;
  // Sets the size, within the pool's own bounds, and returns the new size.
  std::function<base::Task<uint64_t>(std::string pool, Size size)> scale;
};

class Webhooks {
 public:
  struct Parts : catalog::Runtime {
    catalog::ObjectStore& store;
    const ServiceDirectory& directory;
    ServiceEdits& edits;
    ImageUpdate& images;
  };
  // All must outlive it.
  explicit Webhooks(Parts parts);
  Webhooks(const Webhooks&) = delete;
  Webhooks& operator=(const Webhooks&) = delete;

  // Adds the routes under /drover/webhooks. They name a webhook by its ID, because paths are
  // logged.
  void addRoutes(catalog::ApiRoutes& routes);

  // `stacks` must outlive every call.
  void setGitStacks(GitStacks& stacks) { stacks_ = &stacks; }
  // Must precede every call.
  void setPoolScaler(PoolScaler pools) { pools_ = std::move(pools); }

  // `body`: what the caller sent. Services are updated afterwards, which the log tells of:
  // registries wait for a fraction of a second. Returns the JSON of the response.
  base::Task<std::string> call(std::string id, std::string body);

 private:
  struct Done {
    std::vector<std::string> services = {};  // by name
    bool isScaled = false;                   // one was, to so many tasks
    uint64_t replicas = 0;
  };
  base::Task<api::WebhookToken> create(api::NewWebhook body, catalog::Principal creator);
  base::Task<> admit(std::string id) const;
  base::Task<> remove(std::string id);
  base::Task<api::WebhookResult> run(std::string id, std::string body, Rights rights);
  base::Task<> requireUnprotectedTarget(const Webhook& hook) const;
  std::vector<api::Webhook> list() const;
  base::Task<Done> scale(Webhook hook, uint64_t asked);
  base::Task<api::WebhookResult> scalePool(Webhook hook, std::optional<uint64_t> asked);
  base::Task<Done> beginUpdates(Webhook hook, std::string notice);
  base::Task<> update(std::string service);

  Parts parts_;
  GitStacks* stacks_ = nullptr;
  PoolScaler pools_;
  std::map<std::string, bool> updating_;  // services, and whether there was another call since
  base::Scope tasks_;
};

}  // namespace services
