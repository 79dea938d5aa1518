#pragma once

// What clients change of secrets and configs, on whichever node they ask.
//
// All of them throw base::ApiError, in dockerd's words.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/task.h"
#include "cluster/catalog/object_store.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/service_edits.h"

namespace services {

class DataEdits {
 public:
  // All must outlive it.
  DataEdits(catalog::ObjectStore& store, ServiceEdits& services, const ServiceDirectory& directory)
      : store_(store), services_(services), directory_(directory) {}

  // `spec`: SecretSpec or ConfigSpec, JSON. The new one's id.
  base::Task<std::string> create(DataKind kind, std::string spec);
  // `version`: that the client has seen. Labels can be changed, and with io.drover.rotate=true the
  // data: services that use it are updated.
  base::Task<> update(DataKind kind, std::string object, uint64_t version, std::string spec);
  base::Task<> remove(DataKind kind, std::string object);

  // The two steps of a rotation, for a caller that updates some services itself in between.
  // The first gives the object's name to a new one, whose ID it returns. The second updates the
  // services that still use the old one.
  base::Task<std::string> supersede(DataKind kind, std::string id, uint64_t version,
                                    std::string spec);
  base::Task<> finishRotation(DataKind kind, std::string id, std::string successor);

  // Of what clients name. Throws ApiError if there is none, or several.
  const DataObject& find(DataKind kind, std::string_view reference) const;

 private:
  base::Task<> make(DataKind kind, std::string id, std::string name, DataObject value);

  base::Task<> replace(DataKind kind, std::string id, uint64_t version, std::string successor,
                       DataObject value);
  base::Task<> eraseUnused(DataKind kind);

  catalog::ObjectStore& store_;
  ServiceEdits& services_;
  const ServiceDirectory& directory_;
};

}  // namespace services
