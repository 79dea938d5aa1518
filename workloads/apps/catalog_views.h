#pragma once

// The responses of the catalog routes. The functions that read a template's data block, and all
// throw base::ApiError.

#include <string>
#include <string_view>
#include <vector>

#include "workloads/apps/catalog_object.h"
#include "workloads/apps/catalog_pack.h"

namespace apps {

struct NamedPack {
  std::string catalog;
  CatalogPack::Shared pack;

  // Both throw with status 404 if there is none. An empty `version` selects the latest.
  const CatalogPack::Summary& summary(const std::string& name) const;
  const CatalogPack::Version& version(const std::string& name, const CatalogPack::Details& details,
                                      const std::string& version) const;
};

std::string catalogListJson(const std::vector<CatalogObject>& catalogs);
// Includes the numbers of templates and of broken ones.
std::string catalogJson(const CatalogObject& source, const CatalogPack& pack);

// Lists the templates whose texts contain every word of `search`, in any case.
std::string templateListJson(const std::vector<NamedPack>& packs, std::string_view search,
                             const std::vector<std::string>& warnings);
std::string templateJson(const NamedPack& source, const std::string& name,
                         const std::string& version);
std::string templateIconJson(const NamedPack& source, const std::string& name);

// Checks the catalog in the body of a request.
std::string catalogLintJson(std::string_view body);

}  // namespace apps
