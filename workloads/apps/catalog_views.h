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

// With `pack`, it includes the numbers of templates and of broken ones.
api::Catalog shownCatalog(const CatalogObject& source, const CatalogPack* pack);

// Lists the templates whose texts contain every word of `search`, in any case.
api::TemplateList findTemplates(const std::vector<NamedPack>& packs, std::string_view search,
                                const std::vector<std::string>& warnings);
api::Template shownTemplate(const NamedPack& source, const std::string& name,
                            const std::string& version);

api::LintReport lintCatalog(const api::CatalogFiles& given, std::vector<std::string> warnings);

}  // namespace apps
