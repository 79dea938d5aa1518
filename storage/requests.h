#pragma once

// Clients' requests about storage. Any node accepts them, and passes them to the volume's home
// where that has to act. All methods throw base::ApiError.

#include <string>

#include "storage/failover.h"
#include "storage/home_requests.h"

namespace storage {

class Requests {
 public:
  Requests(Site& site, Operations& operations, Failover& failover);

  // ---- for the handlers of Docker's own routes
  // Checks the labels in the body of POST /volumes/create. Returns the request for created(), or an
  // empty string if the volume needs no object yet.
  base::Task<std::string> checkCreate(std::string name, std::string body);
  base::Task<> created(std::string node, std::string request);
  // Marks the volume as removed, and has its worker let go of it.
  base::Task<> beforeRemove(std::string name);

  // ---- for routes with two parameters

  // Refuses a non-admin if the volume is protected, or another one of its group. `principal` must
  // outlive the task.
  base::Task<> admit(const catalog::Principal& principal, std::string name);
  base::Task<> forget(std::string name, std::string reference, bool withBackups);
  // Returns a function that writes the archive.
  using Export = std::function<base::Task<>(Exec::Sink sink)>;
  base::Task<Export> openExport(std::string name, std::string reference, std::string path);

 private:
  void addVolumeRoutes();
  void addBackupRoutes();
  // Runs `work` once the volumes that the request names are admitted.
  base::Task<std::string> admitted(const catalog::ApiRequest& request,
                                   base::Task<std::string> work);
  // The same, and the volumes and containers that would follow the volume.
  base::Task<std::string> admittedMove(const catalog::ApiRequest& request,
                                       base::Task<std::string> work);
  base::Task<std::string> homeOf(std::string name);
  // Sends the request, with the volume's name, to its home.
  base::Task<std::string> forward(std::string operation, std::string name, std::string body);
  base::Task<std::string> snapshots(std::string name, bool withBackups);
  base::Task<std::string> restore(std::string name, std::string body, bool isAdmin);
  base::Task<std::string> promote(std::string name, std::string body);
  std::string restoreCluster(const std::string& body);

  Site& site_;
  Operations& operations_;
  Jobs jobs_;
  HomeRequests home_;
  base::Scope prunes_;
};

}  // namespace storage
