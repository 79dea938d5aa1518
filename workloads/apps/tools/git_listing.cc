#include "workloads/apps/tools/git_listing.h"

#include "base/api_error.h"
#include "base/offload.h"
#include "workloads/apps/model/mounted_paths.h"

namespace apps {
namespace {

constexpr size_t bytesPerGitRead = size_t{32} << 20;

// Returns the path without links.
std::string followLinks(const GitCommit& commit, const std::string& given) {
  const std::optional<std::string> path = commit.resolve(given);
  if (!path)
    throw base::ApiError(
        400, "cannot mount " + given + ": it is a link that leads to no file of the repository");
  std::string above = *path;
  while (!above.empty() && !commit.entries().contains(above)) above = docker::parentPath(above);
  if (!above.empty() && commit.entries().at(above).kind == GitEntry::Kind::submodule)
    throw base::ApiError(400, "cannot mount " + given + ": " + above +
                                  " is a Git submodule; commit its files, or put them in an image");
  return *path;
}

// Returns the entry of each file. It blocks.
docker::FileTree storeGitFiles(const docker::Files& files, const ContentStore& store) {
  docker::FileTree entries;
  docker::Objects chunks;
  for (const auto& [path, content] : files) {
    refuseLfsPointer(path, content);
    const bool isLarge = content.size() > docker::chunkBytes;
    entries[path] = docker::fileEntry(content, 0644, [&](const auto& name, std::string_view bytes) {
      chunks[name] = bytes;
      if (isLarge) store.put(std::exchange(chunks, {}));
    });
  }
  store.put(chunks);
  return entries;
}

}  // namespace

void refuseLfsPointer(const std::string& path, std::string_view content) {
  if (isLfsPointer(content))
    throw base::ApiError(400, path +
                                  " is stored in Git LFS, which drover does not read; commit the "
                                  "file itself, or deploy from a checkout of the repository");
}

base::Task<GitListing> listGitPath(base::Loop& loop, GitCommit& commit, std::string given,
                                   ContentStore store) {
  const std::string root = followLinks(commit, given);
  GitListing listing;
  std::vector<std::vector<std::string>> batches;
  uint64_t bytes = 0, count = 0;
  for (const auto& [path, entry] : commit.entries()) {
    if (!docker::isWithin(path, root)) continue;
    if (entry.kind == GitEntry::Kind::submodule) {
      listing.submodules.push_back(path);
      docker::addEntry(listing.tree, docker::pathBelow(path, root).value_or(""), {});
      continue;
    }
    if (batches.empty() || (bytes + entry.size) / bytesPerGitRead >= batches.size())
      batches.emplace_back();
    batches.back().push_back(path);
    bytes += entry.size;
    if (bytes > docker::maxTreeBytes || ++count > docker::maxTreeEntries)
      throw base::ApiError(413, "cannot mount /" + given +
                                    ": it exceeds the limit of 256 MiB in 30,000 files; put these "
                                    "files in an image");
  }
  for (std::vector<std::string>& batch : batches) {
    docker::Files files = co_await commit.read(std::move(batch));
    docker::Files links;
    for (const auto& [path, content] : files) {
      if (commit.entries().at(path).kind == GitEntry::Kind::link) links[path] = content;
    }
    for (const auto& each : links) files.erase(each.first);
    auto keep = [store, files = std::move(files)] { return storeGitFiles(files, store); };
    docker::FileTree entries = co_await onDisk(loop, std::move(keep));
    for (const auto& [path, target] : links)
      entries[path] = {.kind = docker::TreeEntry::Kind::link, .mode = 0777, .target = target};
    for (auto& [path, entry] : entries) {
      if (commit.entries().at(path).kind == GitEntry::Kind::program) entry.mode = 0755;
      docker::addEntry(listing.tree, docker::pathBelow(path, root).value_or(""), std::move(entry));
    }
  }
  co_return listing;
}

}  // namespace apps
