#pragma once

// Has a service run what its registry has by now under the name that it asks for. This host
// asks the registry (registry_lookup.h), with the credentials stored in the service.
//
// The new spec names the image by its digest, as `docker service create` does, so the update can be
// rolled back.

#include <optional>
#include <string>

#include "base/status.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "docker/image_reference.h"
#include "workloads/services/store/registry_lookup.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/service_edits.h"

namespace services {

// The image that a spec asks for, without a digest and with a tag. Nothing if it has none. Pure.
std::optional<docker::ImageReference> imageAskedFor(const Service& service);
// Returns an empty string if the spec names no digest.
std::string pinnedDigestOf(const Service& service);

class ImageUpdate {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    const ServiceDirectory& directory;
    ServiceEdits& edits;
  };
  // All must outlive it.
  explicit ImageUpdate(Parts parts) : parts_(parts) {}

  struct Found {
    std::string digest;      // of what the registry has
    bool isUpdated = false;  // the service ran another one
  };
  // Looks up the image of the service with this ID and applies the result.
  base::Task<base::Result<Found>> update(std::string service);

  // `auth` is an X-Registry-Auth value or empty.
  base::Task<TagLookup> lookUp(docker::ImageReference image, std::string auth);
  // Updates the service to this digest of `image`, unless it has that digest or another image by
  // now.
  base::Task<base::Result<Found>> apply(std::string service, docker::ImageReference image,
                                        std::string digest);

 private:
  base::Task<TagLookup> lookUpWithEngine(std::string image, std::string auth);

  Parts parts_;
};

}  // namespace services
