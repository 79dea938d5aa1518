#pragma once

// This node's copies of the catalogs. It fetches a commit when that is first needed, and keeps its
// pack on disk for as long as a catalog has that commit.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/semaphore.h"
#include "base/status.h"
#include "workloads/apps/catalog_object.h"
#include "workloads/apps/catalog_pack.h"
#include "workloads/apps/tools/git.h"

namespace apps {

class CatalogCache {
 public:
  // `loop`, `log` and `git` must outlive it.
  CatalogCache(base::Loop& loop, base::Log& log, Git& git, std::string directory);

  // Returns the pack if it is ready. Otherwise it returns null, and starts to load the pack unless
  // that has failed in the last minute.
  CatalogPack::Shared peek(const CatalogObject& source);
  // Waits for the pack. Throws base::ApiError; after `deadline` the load continues.
  base::Task<CatalogPack::Shared> load(CatalogObject source, base::Time deadline);
  // Lets the next load try again at once.
  void forgetFailure(const CatalogObject& source);

  // Removes the packs of all other commits from memory and disk, unless they are in use.
  base::Task<> keepOnly(std::vector<CatalogObject> sources);

 private:
  struct Entry {
    CatalogPack::Shared pack;
    bool isLoading = false;
    base::Status failure;
    base::Time retryAt;
  };
  // An entry is shared with the tasks that fill it or wait for it, which keeps it in the cache.
  std::shared_ptr<Entry> request(const CatalogObject& source);
  base::Task<> fill(std::shared_ptr<Entry> entry, CatalogObject source);
  base::Task<CatalogPack::Shared> fetch(CatalogObject source, std::string path);

  base::Loop& loop_;
  Git& git_;
  const std::string directory_;
  CatalogPack::Shared builtin_;                            // null until it is used
  std::map<std::string, std::shared_ptr<Entry>> entries_;  // by the name of the file
  base::Semaphore builders_{1};
  base::Event changed_;
  base::Scope loads_;
};

}  // namespace apps
