#pragma once

// The part of a client's request that runs on the volume's home, or on the node of a new volume.

#include <string>

#include "storage/failover.h"
#include "storage/operations.h"

namespace storage {

// Returns the request of the peer operations "update", "snapshot", "restore", "move", "verify",
// "promote" and "accept". `body` is the client's.
std::string homeRequest(const std::string& volume, const std::string& body, bool isAdmin = false);
// An empty body is an empty object. Both throw base::ApiError.
rapidjson::Document requestObject(std::string_view body);
// Returns the member At in milliseconds since 1970, or INT64_MAX without it.
int64_t requestedTimeMs(const rapidjson::Value& json);

class HomeRequests {
 public:
  HomeRequests(Site& site, Operations& operations, Failover& failover, Jobs& jobs);

 private:
  struct Forwarded {
    std::string name;
    rapidjson::Document body;
    bool isAdmin = false;
    explicit Forwarded(std::string_view request);
    std::string text(const char* member) const { return std::string(base::text(body, member)); }
  };
  using Run = base::Task<> (HomeRequests::*)(std::string request, Job& job);
  base::Task<std::string> update(std::string request);
  base::Task<std::string> start(std::string kind, Run run, std::string request);
  base::Task<std::string> adopt(std::string request);
  base::Task<std::string> release(std::string request);
  base::Task<> runSnapshot(std::string request, Job& job);
  base::Task<> runRestore(std::string request, Job& job);
  base::Task<> runMove(std::string request, Job& job);
  base::Task<> runVerify(std::string request, Job& job);
  base::Task<> runPromote(std::string request, Job& job);
  base::Task<> runAccept(std::string request, Job& job);
  base::Task<> awaitReplica(std::string id);
  base::Task<> changeLabels(std::string id, labels::Labels added, std::vector<std::string> removed);
  // Makes the task's error the volume's.
  base::Task<std::string> reported(std::string id, std::string activity, const char* hookEvent,
                                   base::Task<std::string> task);

  Site& site_;
  Operations& operations_;
  Failover& failover_;
  Jobs& jobs_;
};

}  // namespace storage
