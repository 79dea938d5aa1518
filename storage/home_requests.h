#pragma once

// The part of a client's request that runs on the volume's home, or on the node of a new volume.

#include <string>

#include "clients/api/storage.h"
#include "storage/failover.h"
#include "storage/operations.h"

namespace storage {

// The request of the peer operations "update", "snapshot", "restore", "move", "verify", "promote"
// and "accept".
struct HomeRequest {
  std::string volume;
  std::string body;  // the client's, in JSON
  bool isAdmin = false;
  void fields(base::Fields& f) { f("Volume", volume)("Body", body)("Admin", isAdmin); }
};

// Returns milliseconds since 1970, or INT64_MAX without a time. Throws base::ApiError.
int64_t requestedTimeMs(const base::RawJson& at);

class HomeRequests {
 public:
  HomeRequests(Site& site, Operations& operations, Failover& failover, Jobs& jobs);

  // Gives a volume of this node a replica if it has no policy yet, waits for that, and returns its
  // ID.
  base::Task<std::string> prepareSnapshot(std::string name);

 private:
  // A HomeRequest with its body decoded.
  template <class Body>
  struct Forwarded {
    explicit Forwarded(std::string_view request);
    std::string name;
    Body body;
    bool isAdmin = false;
  };
  template <class Body>
  using Run = base::Task<> (HomeRequests::*)(Forwarded<Body> asked, Job& job);
  template <class Body>
  void addJob(const char* kind, Run<Body> run);
  template <class Body>
  base::Task<std::string> start(const char* kind, Run<Body> run, std::string request);

  base::Task<std::string> update(std::string request);
  base::Task<std::string> addDirectory(std::string request);
  base::Task<std::string> adopt(std::string request);
  base::Task<std::string> release(std::string request);
  base::Task<> runSnapshot(Forwarded<api::NewSnapshot> asked, Job& job);
  base::Task<> runRestore(Forwarded<api::VolumeRestore> asked, Job& job);
  base::Task<> runMove(Forwarded<api::VolumeMove> asked, Job& job);
  base::Task<> runVerify(Forwarded<api::VolumeVerification> asked, Job& job);
  base::Task<> runPromote(Forwarded<api::VolumePromotion> asked, Job& job);
  base::Task<> runAccept(Forwarded<api::Empty> asked, Job& job);
  base::Task<> awaitReplica(std::string id);
  base::Task<> changeLabels(std::string id, labels::Labels added, std::vector<std::string> removed,
                            bool isDefault = false);
  // Makes the task's error the volume's.
  base::Task<std::string> reported(std::string id, std::string activity, const char* hookEvent,
                                   base::Task<std::string> task);

  Site& site_;
  Operations& operations_;
  Failover& failover_;
  Jobs& jobs_;
};

}  // namespace storage
