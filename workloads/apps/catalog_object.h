#pragma once

// A catalog as the cluster stores it: where it is, and the commit that all nodes read. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/object_kind.h"
#include "workloads/apps/model/git_remote.h"

namespace apps {

inline constexpr std::string_view builtinCatalogName = "drover";

struct CatalogObject {
  std::string id = {}, name = {};
  GitRemote remote = {};
  std::string commit = {};
  // The last refresh that succeeded, and the last attempt, in seconds since 1970.
  int64_t refreshedAt = 0, attemptedAt = 0;
  std::string error = {};  // of the last attempt

  // The built-in catalog is part of the program, and is not stored.
  bool isBuiltin() const { return id.empty(); }
};

std::optional<CatalogObject> decodeCatalog(std::string_view id,
                                           const cluster::ObjectVersion& stored);
std::string encodeCatalog(const CatalogObject& object);

inline constexpr catalog::ObjectKind<CatalogObject> catalogKind{"catalog/", decodeCatalog,
                                                                encodeCatalog};

}  // namespace apps
