#include "workloads/apps/catalog_cache.h"

#include <unistd.h>

#include <filesystem>
#include <set>
#include <utility>

#include "base/digest.h"
#include "base/fault.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "workloads/apps/templates/catalog.h"
#include "workloads/apps/tools/shipped_files.h"

namespace apps {
namespace {

constexpr std::chrono::minutes catalogRetryDelay(1);

// The version is part of it, because another version of droverd may read templates differently.
std::string packFileName(const CatalogObject& source) {
  return base::sha256(source.remote.url + "\n" + source.remote.directory + "\n" + source.commit +
                      "\n" DROVER_VERSION);
}

// Returns the paths, within the repository, of the catalog's files below `prefix`.
std::vector<std::string> catalogPaths(const GitCommit& commit, const std::string& prefix) {
  std::vector<docker::FileEntry> entries;
  for (const docker::FileEntry& each : commit.files()) {
    if (each.path.starts_with(prefix))
      entries.push_back({each.path.substr(prefix.size()), each.size});
  }
  std::vector<std::string> paths = templates::selectCatalogFiles(entries);
  for (std::string& each : paths) each.insert(0, prefix);
  return paths;
}

CatalogPack::Shared writePackFile(docker::Files repository, size_t prefixSize,
                                  const std::string& path) {
  docker::Files files;
  for (auto& [name, content] : repository)
    files.emplace(name.substr(prefixSize), std::move(content));
  const std::string content = CatalogPack::build(files);
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  base::writePrivateFile(path, content);
  CatalogPack::Shared pack = CatalogPack::open(path);
  if (!pack) throw base::ApiError(500, "cannot read " + path);
  return pack;
}

void removeOtherPackFiles(const std::string& directory, const std::set<std::string>& kept) {
  for (const auto& each : std::filesystem::directory_iterator(directory)) {
    // A file that is being written has an extension.
    if (!kept.contains(each.path().stem())) ::unlink(each.path().c_str());
  }
}

}  // namespace

CatalogCache::CatalogCache(base::Loop& loop, base::Log& log, Git& git, std::string directory)
    : loop_(loop),
      git_(git),
      directory_(std::move(directory)),
      loads_(base::tellFaults(log, "catalogs")) {}

CatalogPack::Shared CatalogCache::peek(const CatalogObject& source) {
  if (!source.isBuiltin()) return request(source)->pack;
  // It is small enough to be parsed on the loop.
  if (!builtin_) builtin_ = CatalogPack::inMemory(CatalogPack::build(shippedFiles("catalog/")));
  return builtin_;
}

base::Task<CatalogPack::Shared> CatalogCache::load(CatalogObject source, base::Time deadline) {
  if (source.isBuiltin()) co_return peek(source);
  const std::shared_ptr<Entry> entry = request(source);
  bool isLate = loop_.now() >= deadline;
  base::Timer timer(loop_);
  if (!isLate) {
    timer.start(deadline - loop_.now(), [this, &isLate] {
      isLate = true;
      changed_.fire();
    });
  }
  while (entry->isLoading && !isLate) co_await changed_.wait();
  if (entry->pack) co_return entry->pack;
  if (entry->isLoading)
    throw base::ApiError(504, "catalog " + source.name + " is still being fetched; try again");
  throw base::ApiError(entry->failure.code(),
                       "cannot read catalog " + source.name + ": " + entry->failure.why());
}

void CatalogCache::forgetFailure(const CatalogObject& source) {
  const auto found = entries_.find(packFileName(source));
  if (found != entries_.end()) found->second->retryAt = base::Time();
}

base::Task<> CatalogCache::keepOnly(std::vector<CatalogObject> sources) {
  builtin_.reset();
  std::set<std::string> kept;
  for (const CatalogObject& each : sources) kept.insert(packFileName(each));
  for (const auto& [name, entry] : entries_) {
    if (entry.use_count() > 1 || entry->pack.use_count() > 1) kept.insert(name);
  }
  std::erase_if(entries_, [&kept](const auto& each) { return !kept.contains(each.first); });
  // A node that has never had a catalog does not start the thread pool for this.
  if (::access(directory_.c_str(), F_OK) != 0) co_return;
  std::function<void()> work = [directory = directory_, kept] {
    removeOtherPackFiles(directory, kept);
  };
  co_await base::runOffLoop(loop_, std::move(work));
}

std::shared_ptr<CatalogCache::Entry> CatalogCache::request(const CatalogObject& source) {
  std::shared_ptr<Entry>& entry = entries_[packFileName(source)];
  if (!entry) entry = std::make_shared<Entry>();
  if (!entry->pack && !entry->isLoading && loop_.now() >= entry->retryAt)
    loads_.spawn(fill(entry, source));
  return entry;
}

base::Task<> CatalogCache::fill(std::shared_ptr<Entry> entry, CatalogObject source) {
  entry->isLoading = true;
  const std::string path = directory_ + "/" + packFileName(source);
  try {
    std::function<CatalogPack::Shared()> open = [path] { return CatalogPack::open(path); };
    entry->pack = co_await base::offload(loop_, std::move(open));
    if (!entry->pack) entry->pack = co_await fetch(std::move(source), path);
  } catch (const base::ApiError& error) {
    entry->failure = base::Status(error.status(), error.what());
  } catch (const std::exception& error) {
    entry->failure = base::Status::failed(error.what());
  }
  entry->isLoading = false;
  entry->retryAt = loop_.now() + catalogRetryDelay;
  changed_.fire();
}

base::Task<CatalogPack::Shared> CatalogCache::fetch(CatalogObject source, std::string path) {
  GitCommit commit = co_await git_.fetch(source.remote, source.commit);
  const std::string prefix = source.remote.directory.empty() ? "" : source.remote.directory + "/";
  std::vector<std::string> paths = catalogPaths(commit, prefix);

  // One pack is built at a time, because that holds a whole catalog in memory.
  const base::Semaphore::Permit building = co_await builders_.acquire(loop_);
  docker::Files files = co_await commit.read(std::move(paths));
  std::function<CatalogPack::Shared()> write = [files = std::move(files), size = prefix.size(),
                                                path]() mutable {
    return writePackFile(std::move(files), size, path);
  };
  co_return co_await base::offload(loop_, std::move(write));
}

}  // namespace apps
