#pragma once

// Tells the cluster and its users what happens to volumes: status records, events and
// notifications.

#include <functional>
#include <map>
#include <string>

#include "base/keyed_lock.h"
#include "storage/model/status.h"
#include "storage/worker/directory.h"
#include "storage/worker/peers.h"
#include "storage/worker/waiting.h"
#include "workloads/hooks/runner.h"
#include "workloads/services/store/service_events.h"

namespace storage {

class Reports {
 public:
  // `directory` keeps the status of this node's volumes across restarts.
  Reports(catalog::Context& context, const Directory& volumes, const Peers& peers,
          base::KeyedLock& locks, hooks::Runner& hooks, services::ServiceEvents& events,
          std::string directory);

  // Returns the newest status that any node has published.
  VolumeStatus of(const Volume& volume) const;
  // On the home. Does nothing if the volume no longer exists.
  void edit(const std::string& id, const std::function<void(VolumeStatus&)>& change);
  // An empty text clears it. A new error is logged, and sent to the hooks as `hookEvent`.
  void setError(const std::string& id, const std::string& activity, const std::string& error,
                const char* hookEvent = nullptr);
  void setWarning(const std::string& id, const std::string& activity, const std::string& warning);

  // For `docker events` on every node.
  void emit(const Volume& volume, const std::string& action,
            std::map<std::string, std::string> attributes = {});
  void notify(const char* hookEvent, const std::string& text);

  void onChange(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

 private:
  VolumeStatus newestOf(const Volume& volume) const;
  void reconcile();
  base::Task<> save(std::string id);
  void showEvent(std::string_view json);

  catalog::Context& context_;
  const Directory& volumes_;
  const Peers& peers_;
  base::KeyedLock& locks_;
  hooks::Runner& hooks_;
  services::ServiceEvents& events_;
  const std::string directory_;
  std::map<std::string, std::map<cluster::NodeId, VolumeStatus>> published_;  // by volume
  std::map<std::string, VolumeStatus> own_;
  std::map<std::string, std::string> targetNames_;  // by ID
  std::vector<std::function<void()>> listeners_;
  catalog::Controller controller_;
};

}  // namespace storage
