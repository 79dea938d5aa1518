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

  // For a non-admin. Throws if the volume is protected, or another one of its group.
  base::Task<> admit(std::string name);
  // Throws base::ApiError unless members may write to it, if it is a directory.
  void admitChange(const std::string& name) const;
  base::Task<> forget(std::string name, std::string reference, bool withBackups);
  // Returns a function that writes the archive.
  using Export = std::function<base::Task<>(Exec::Sink sink)>;
  base::Task<Export> openExport(std::string name, std::string reference, std::string path);

  HomeRequests& atHome() { return home_; }

 private:
  void addVolumeRoutes();
  void addBackupRoutes();
  base::Task<> admitCargo(std::string name);
  void requireRoom(const catalog::ApiRequest& request, bool createsVolume) const;
  std::string nameOf(const std::string& reference) const;
  base::Task<std::string> homeOf(std::string name, bool mayBeAnonymous = false);
  base::Task<std::string> callHome(const char* operation, const catalog::ApiRequest& request,
                                   std::string body);
  base::Task<api::Job> startAtHome(const char* operation, const catalog::ApiRequest& request,
                                   std::string body);
  base::Task<api::VolumeStatus> update(const catalog::ApiRequest& request,
                                       const api::VolumeUpdate& body);
  base::Task<api::Job> move(const catalog::ApiRequest& request, const api::VolumeMove& body);
  base::Task<api::VolumeStatus> addDirectory(const catalog::ApiRequest& request,
                                             const api::NewDirectory& body);
  base::Task<> remove(const catalog::ApiRequest& request);
  base::Task<api::SnapshotList> snapshots(const catalog::ApiRequest& request);
  base::Task<api::Job> restore(const catalog::ApiRequest& request, const api::VolumeRestore& body);
  base::Task<api::Job> promote(const catalog::ApiRequest& request,
                               const api::VolumePromotion& body);
  api::Job restoreCluster(const api::ClusterRestore& body);

  Site& site_;
  Operations& operations_;
  Jobs jobs_;
  HomeRequests home_;
  base::Scope prunes_;
};

}  // namespace storage
