#include "workloads/apps/tools/git_checkout.h"

#include <algorithm>
#include <filesystem>

#include "base/api_error.h"
#include "base/offload.h"
#include "workloads/apps/tools/git_listing.h"

namespace apps {
namespace {

constexpr uint64_t maxContextBytes = uint64_t{1} << 30, maxContextFiles = 500'000;
constexpr uint64_t bytesPerCheckoutRead = uint64_t{32} << 20;

// Blocks. Each link is an empty file at first, so that nothing is written through one.
void writeContextFiles(const base::SandboxDirectory& directory, const docker::Files& files,
                       const std::map<std::string, GitEntry::Kind>& kinds) {
  for (const auto& [path, content] : files) {
    const GitEntry::Kind kind = kinds.at(path);
    if (kind != GitEntry::Kind::link) refuseLfsPointer(path, content);
    const std::string written = directory.write(path, kind == GitEntry::Kind::link ? "" : content);
    if (kind != GitEntry::Kind::program) continue;
    // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): perms is a bit mask
    std::filesystem::permissions(written, std::filesystem::perms(0755));
  }
}

void writeContextLinks(const std::filesystem::path& directory, const docker::Files& links) {
  for (const auto& [path, target] : links) {
    std::filesystem::remove(directory / path);
    std::filesystem::create_symlink(target, directory / path);
  }
}

}  // namespace

std::vector<std::string> contextFiles(const GitCommit& commit,
                                      const std::vector<std::string>& roots) {
  std::vector<std::string> paths;
  uint64_t bytes = 0;
  for (const auto& each : commit.entries()) {
    const std::string& path = each.first;
    const bool isSubmodule = each.second.kind == GitEntry::Kind::submodule;
    const auto isRead = [&](const std::string& root) {
      return docker::isWithin(path, root) || (isSubmodule && docker::isWithin(root, path));
    };
    if (std::ranges::none_of(roots, isRead)) continue;
    if (isSubmodule)
      throw base::ApiError(
          400, "the build context has the Git submodule " + path +
                   ", which drover does not read; commit its files, or deploy from a checkout");
    bytes += each.second.size;
    paths.push_back(path);
  }
  if (bytes > maxContextBytes || paths.size() > maxContextFiles)
    throw base::ApiError(413,
                         "the build contexts exceed the limit of 1 GiB in 500,000 files; choose a "
                         "smaller context, or deploy from a checkout");
  return paths;
}

base::Task<> checkOut(base::Loop& loop, GitCommit& commit, std::vector<std::string> roots,
                      std::shared_ptr<const base::SandboxDirectory> directory) {
  const std::vector<std::string> paths = contextFiles(commit, roots);
  docker::Files links;
  for (auto next = paths.begin(); next != paths.end();) {
    std::vector<std::string> batch;
    std::map<std::string, GitEntry::Kind> kinds;
    for (uint64_t bytes = 0; next != paths.end(); ++next) {
      const GitEntry& entry = commit.entries().at(*next);
      bytes += entry.size + next->size();
      if (!batch.empty() && bytes > bytesPerCheckoutRead) break;
      batch.push_back(*next);
      kinds[*next] = entry.kind;
    }
    docker::Files files = co_await commit.read(std::move(batch));
    for (const auto& [path, content] : files) {
      if (kinds.at(path) == GitEntry::Kind::link) links[path] = content;
    }
    std::function<void()> write = [directory, files = std::move(files), kinds = std::move(kinds)] {
      writeContextFiles(*directory, files, kinds);
    };
    co_await base::runOffLoop(loop, std::move(write));
  }
  std::function<void()> link = [directory, links = std::move(links)] {
    writeContextLinks(directory->path(), links);
  };
  co_await base::runOffLoop(loop, std::move(link));
}

}  // namespace apps
