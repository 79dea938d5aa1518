#pragma once

// The catalogs of the cluster and their templates. The cluster stores the commit of each catalog,
// which the leader refreshes every hour, so all nodes offer the same templates.

#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "workloads/apps/catalog_cache.h"
#include "workloads/apps/model/template_origin.h"
#include "workloads/apps/tools/git.h"

namespace apps {

class Catalogs {
 public:
  // `context` and `git` must outlive it. It adds its routes to the context.
  Catalogs(catalog::Context& context, Git& git, const std::string& stateDir);

  struct Found {
    TemplateOrigin origin;
    docker::Files files;
  };
  // Returns a version of a template, the latest if `version` is empty. Throws base::ApiError, with
  // status 404 if there is no such catalog, template or version.
  base::Task<Found> find(std::string catalog, std::string name, std::string version);
  // Returns the template's latest version if its files are not those that were installed, and
  // otherwise an empty string. It does not wait for a catalog that this node has yet to read.
  std::string upgradeFor(const TemplateOrigin& installed);

 private:
  void addRoutes(catalog::ApiRoutes& routes);

  // Returns the built-in catalog, and then the others by name.
  std::vector<CatalogObject> all() const;
  // Throws if there is none.
  CatalogObject named(const std::string& name) const;
  base::Task<CatalogPack::Shared> packOf(CatalogObject source);

  base::Task<api::Catalog> add(const catalog::ApiRequest& request, const api::NewCatalog& body);
  void checkNew(const std::string& name) const;
  base::Task<> create(const CatalogObject& added);
  base::Task<> remove(std::string name);
  base::Task<api::Catalog> refreshNamed(std::string name);
  base::Task<CatalogPack::Shared> advance(CatalogObject& source);
  base::Task<base::Status> refresh(CatalogObject source);
  base::Task<> refreshDue();

  base::Task<base::Encoded<api::TemplateList>> listTemplates(const catalog::ApiRequest& request);
  base::Task<api::Template> showTemplate(const catalog::ApiRequest& request);
  base::Task<api::TemplateIcon> showIcon(const catalog::ApiRequest& request);

  base::Loop& loop_;
  base::Log& log_;
  catalog::ObjectStore& store_;
  const catalog::Leadership& leadership_;
  Git& git_;
  CatalogCache cache_;
  catalog::Controller refresher_, cleaner_;
};

}  // namespace apps
