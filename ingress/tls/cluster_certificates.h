#pragma once

// Certificates that all nodes show: objects of the cluster, certificate/<id>, which never change
// and are never sent in datagrams. The newest of a name counts.

#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/task.h"
#include "cluster/object_service.h"

namespace ingress {

inline constexpr std::string_view certificateObjects = "certificate/";

class ClusterCertificates {
 public:
  // `objects` must outlive it.
  explicit ClusterCertificates(cluster::ObjectService& objects) : objects_(objects) {}

  // In the place of those of this name. `pem`: a chain and its key, which are known to belong
  // together.
  base::Task<base::Status> put(std::string name, std::string pem);
  // False if there is none.
  base::Task<base::Result<bool>> remove(std::string name);

  struct Shared {
    std::string name, pem;
  };
  // By id.
  std::map<std::string, Shared> all() const;

 private:
  base::Task<base::Status> erase(std::string name, std::string but);

  cluster::ObjectService& objects_;
};

}  // namespace ingress
