#include "workloads/apps/mount_sources.h"

#include <algorithm>

#include "base/digest.h"
#include "workloads/apps/tools/git_listing.h"

namespace apps {
namespace {

// A revision is one object of at most 1 MiB, of which its files can take 700 KB.
constexpr size_t maxTextsInRevision = size_t{96} * 1024;

std::optional<std::string> pathAmongFiles(const std::vector<std::string>& composeFiles,
                                          const std::string& name) {
  if (composeFiles.empty()) return std::nullopt;
  return docker::resolvePath(docker::directoryOf(composeFiles.front()), name);
}

docker::Files filesOfSource(const Source& source, const std::string& name) {
  return filesAt(source.files, pathAmongFiles(source.composeFiles, name));
}

docker::KeepChunk keepIn(docker::Objects& chunks) {
  return [&chunks](const std::string& name, std::string_view bytes) { chunks[name] = bytes; };
}

size_t countFiles(const docker::FileTree& tree) {
  return static_cast<size_t>(
      std::ranges::count_if(tree, [](const auto& each) { return each.second.isFile(); }));
}

}  // namespace

base::Task<docker::FileTree> MountSources::listing(std::string stack, std::string hash,
                                                   std::string name) {
  if (hash.empty()) co_return docker::FileTree();
  Names trees{hash};
  const Names missing = co_await copies_.fetch(stack, trees, ContentCopies::Depth::trees);
  if (!missing.empty())
    throw base::ApiError(503, "no available node has the list of the files in " + name +
                                  "; start the nodes that are down, or deploy the files again");
  auto load = [files = copies_.store(stack), hash] { return files.tree(hash); };
  std::optional<docker::FileTree> tree = co_await onDisk(loop_, std::move(load));
  if (!tree) throw base::ApiError(400, "the list of the files in " + name + " is invalid");
  co_return std::move(*tree);
}

// The revisions of earlier releases have no listings.
base::Task<docker::FileTree> MountSources::earlierFiles(Reading& reading, std::string name) {
  const docker::Variables& listings = reading.earlier.mounts.listings;
  if (listings.contains(name))
    co_return co_await listing(reading.request.stack, listings.at(name), name);
  co_return withChangedFiles({}, {}, filesOfSource(reading.earlier.source, name),
                             keepIn(reading.chunks));
}

base::Task<docker::FileTree> MountSources::localFiles(Reading& reading, std::string name) {
  const DeployRequest& request = reading.request;
  Draft& draft = reading.draft;
  if (name.starts_with('~')) co_return docker::FileTree();
  if (const std::optional<ClientMounts>& sent = request.mounts) {
    if (sent->errors.contains(name))
      throw base::ApiError(400, "cannot mount " + name + ": " + sent->errors.at(name));
    if (!sent->listings.contains(name))
      throw base::ApiError(400, "the client has not sent " + name +
                                    ", which a service mounts; add it with --include " + name);
    co_return co_await listing(request.stack, sent->listings.at(name), name);
  }
  const std::optional<std::string> path = pathAmongFiles(reading.project.composeFiles, name);
  if (draft.commit && path) {
    GitListing listed =
        co_await listGitPath(loop_, *draft.commit, *path, copies_.store(request.stack));
    for (const std::string& each : listed.submodules)
      draft.plan.warnings.push_back(each + " is a Git submodule, and is mounted without its files");
    co_return std::move(listed.tree);
  }
  const docker::Files files = filesAt(reading.project.files, path);
  if (draft.commit || draft.revision.origin)
    co_return withChangedFiles({}, {}, files, keepIn(reading.chunks));
  // The UI and earlier plugins send only small files, and no modes or links.
  docker::FileTree earlier = co_await earlierFiles(reading, name);
  docker::FileTree tree =
      withChangedFiles(std::move(earlier), filesOfSource(reading.earlier.source, name), files,
                       keepIn(reading.chunks));
  if (!request.source.files.empty() && countFiles(tree) > files.size())
    draft.plan.warnings.push_back(name + " was not sent, and keeps the files of revision " +
                                  std::to_string(draft.stack.version()));
  co_return tree;
}

// The data of a path stays in the volume of the directory above it, also when that directory is no
// longer mounted, or would now be content.
base::Task<> MountSources::keepOuterVolumes(Reading& reading, MountedPaths& paths) {
  const StoredMounts& earlier = reading.earlier.mounts;
  for (const auto& [name, volume] : earlier.volumes) {
    const std::string position = paths.positionOf(name);
    std::vector<std::string> parts;
    bool hasData = false;
    for (const auto& [innerPosition, inner] : paths.byPosition) {
      const std::string below = docker::pathBelow(innerPosition, position).value_or("");
      if (below.empty()) continue;
      parts.push_back(below);
      hasData |= inner.isWritten && (inner.isLabeled || !inner.isFile()) &&
                 earlier.listings.contains(inner.name) && !earlier.volumes.contains(inner.name);
    }
    if (!hasData) continue;
    if (!paths.byPosition.contains(position)) {
      MountedPath outer{name, volume};
      outer.files = co_await earlierFiles(reading, name);
      for (const std::string& each : parts) docker::removeEntries(outer.files, each);
      paths.byPosition[position] = std::move(outer);
    }
    paths.byPosition.at(position).keepsVolume = true;
  }
}

base::Task<MountedPaths> MountSources::read(const DeployRequest& request,
                                            const docker::ComposeProject& project,
                                            const Json& model, Draft& draft) {
  Reading reading{request, project, draft, {}};
  if (!draft.stack.revisions.empty()) reading.earlier = stacks_.content(draft.stack.current());
  const StoredMounts& earlier = reading.earlier.mounts;
  StoredMounts& stored = draft.content.mounts;
  stored.directory = docker::directoryOf(project.composeFiles.front());
  if (request.mounts) {
    stored.directory = request.mounts->directory;
  } else if (!draft.commit && ("/" + earlier.directory).ends_with("/" + stored.directory)) {
    stored.directory = earlier.directory;
  }
  stored.salt = earlier.salt.empty() ? catalog::randomId() : earlier.salt;
  MountedPaths paths = findMountedPaths(request.stack, model, stored.directory);
  paths.salt = stored.salt;
  if (draft.commit || draft.revision.origin) {
    for (const auto& [path, content] : project.files) refuseLfsPointer(path, content);
  }
  docker::Objects listings;
  for (auto& each : paths.byPosition) {
    MountedPath& path = each.second;
    // The spelling from which the name was made can change, also through an included file.
    if (const auto known = earlier.volumes.find(path.name); known != earlier.volumes.end())
      path.ownVolume = known->second.substr(0, known->second.find('/'));
    path.files = co_await localFiles(reading, path.name);
    if (path.files.empty()) {
      docker::FileTree before = co_await earlierFiles(reading, path.name);
      const bool isData =
          countFiles(before) > 0 && (before.at("").isFile() ? path.isLabeled : path.isWritten);
      path.hasVanished = countFiles(before) > 0 && !isData;
      if (isData) {
        path.files = std::move(before);
        draft.plan.warnings.push_back(path.name + " was not found, so its volume stays as it is");
      }
    } else if (!path.isWritten && !hasOwnFiles(path.files)) {
      const docker::FileTree before = co_await earlierFiles(reading, path.name);
      path.hasVanished = hasOwnFiles(before);
    }
  }
  co_await keepOuterVolumes(reading, paths);
  for (const auto& each : paths.byPosition) {
    const MountedPath& path = each.second;
    const std::string text = docker::encodeTree(path.files);
    if (text.size() > docker::maxObjectBytes)
      throw base::ApiError(413, "the names of the files in " + path.name +
                                    " exceed 7 MiB; put these files in an image");
    std::string& hash = stored.listings[path.name];
    if (!path.files.empty()) listings[hash = base::sha256(text)] = text;
  }
  co_await keep(std::move(listings), std::move(reading.chunks), draft);
  co_return paths;
}

base::Task<> MountSources::keep(docker::Objects trees, docker::Objects chunks, Draft& draft) {
  if (trees.empty()) co_return;
  docker::Objects& texts = draft.content.mounts.texts;
  size_t bytes = 0;
  for (const auto& each : texts) bytes += each.second.size();
  Names names;
  for (const auto& [name, text] : trees) {
    names.insert(name);
    if (bytes + text.size() <= maxTextsInRevision && texts.emplace(name, text).second)
      bytes += text.size();
  }
  chunks.merge(trees);
  auto write = [files = copies_.store(draft.stack.name), objects = std::move(chunks)] {
    files.put(objects);
    return true;
  };
  co_await onDisk(loop_, std::move(write));
  co_await copies_.fetch(draft.stack.name, names, ContentCopies::Depth::trees);
}

}  // namespace apps
