#include "workloads/apps/tools/content_store.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <system_error>

#include "access/allowlist/fields.h"
#include "base/api_error.h"
#include "base/fd.h"
#include "base/private_file.h"

namespace apps {
namespace {

namespace fs = std::filesystem;

// Mounted files must not fill the disk on which the cluster's state is stored.
constexpr uint64_t reservedDiskBytes = uint64_t{256} << 20;
// Above this number of files, syncing the whole file system is faster than syncing each.
constexpr size_t maxSeparateSyncs = 64;

void requireWritten(int64_t result, const fs::path& path) {
  if (result < 0)
    throw std::system_error(errno, std::generic_category(), "cannot write " + path.string());
}

void requireSpace(const fs::path& directory, uint64_t bytes) {
  if (fs::space(directory).available < bytes + reservedDiskBytes)
    throw std::system_error(ENOSPC, std::generic_category(),
                            "cannot write " + directory.string() + " and keep 256 MiB free");
}

void appendBytes(int file, std::string_view bytes, const fs::path& path) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(file, bytes.data(), bytes.size());
    requireWritten(count, path);
    bytes.remove_prefix(static_cast<size_t>(count));
  }
}

void syncFiles(const fs::path& directory, const std::vector<fs::path>& files) {
  const auto sync = [](const fs::path& path, int (*call)(int)) {
    const base::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    requireWritten(file ? call(file.get()) : -1, path);
  };
  if (files.size() > maxSeparateSyncs) return sync(directory, ::syncfs);
  for (const fs::path& each : files) sync(each, ::fsync);
}

std::string wholeFile(const fs::path& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(text).str();
}

std::vector<fs::path> entriesOf(const fs::path& directory) {
  std::error_code missing;
  return {fs::directory_iterator(directory, missing), fs::directory_iterator()};
}

// droverd may change owners, but has no capability that overrides permissions.
void removeCheckedOut(const fs::path& path) {
  if (fs::is_directory(fs::symlink_status(path))) {
    requireWritten(::lchown(path.c_str(), ::geteuid(), ::getegid()), path);
    requireWritten(::chmod(path.c_str(), 0700), path);
    for (const fs::path& each : entriesOf(path)) removeCheckedOut(each);
  }
  fs::remove(path);
}

}  // namespace

ContentStore::ContentStore(const fs::path& root, const std::string& stack)
    : directory_(root / stack) {
  if (!allowlist::isObjectName(stack) || stack.size() > 255)
    throw base::ApiError(400, "mounted files belong to a stack, and this is not a stack's name");
}

Names ContentStore::stacksIn(const fs::path& root) {
  Names stacks;
  for (const fs::path& each : entriesOf(root)) {
    if (allowlist::isObjectName(each.filename().string())) stacks.insert(each.filename());
  }
  return stacks;
}

// Only root can enter the directory of all stacks. What is below it has to be readable in
// containers, whose root is another user with userns-remap.
fs::path ContentStore::objectsDirectory() const {
  fs::path objects = directory_ / "objects";
  if (fs::create_directories(objects)) {
    requireWritten(::chmod(directory_.parent_path().c_str(), 0700), directory_);
    requireWritten(::chmod(objects.c_str(), 0755), objects);
  }
  return objects;
}

void ContentStore::put(const docker::Objects& objects) const {
  if (objects.empty()) return;
  const fs::path directory = objectsDirectory();
  std::vector<fs::path> written;
  for (const auto& [name, bytes] : objects) {
    if (get(name)) continue;
    requireSpace(directory, bytes.size());
    std::string partial = directory / "partial-XXXXXX";
    const base::Fd file(::mkostemp(partial.data(), O_CLOEXEC));
    requireWritten(file.get(), directory);
    appendBytes(file.get(), bytes, directory);
    requireWritten(::fchmod(file.get(), 0644), directory);
    fs::rename(partial, written.emplace_back(directory / name));
  }
  syncFiles(directory, written);
}

std::optional<std::string> ContentStore::get(const std::string& name) const {
  const fs::path path = directory_ / "objects" / name;
  if ((!docker::isHash(name) && !docker::isTreeName(name)) || !fs::exists(path))
    return std::nullopt;
  const uintmax_t size = fs::file_size(path);
  std::string bytes = wholeFile(path);
  if (docker::isNameOf(name, bytes)) return bytes;
  if (bytes.size() != size)
    throw std::system_error(EIO, std::generic_category(), "cannot read " + path.string());
  fs::remove(path);
  return std::nullopt;
}

std::optional<docker::FileTree> ContentStore::tree(const std::string& name) const {
  return docker::decodeTree(get(name).value_or(""));
}

std::string ContentStore::pack(const std::vector<std::string>& names) const {
  constexpr size_t headerBytes = 80;
  std::string pack;
  for (const std::string& name : names) {
    const std::optional<std::string> bytes = get(name);
    if (!bytes) continue;
    if (pack.size() + headerBytes + bytes->size() > docker::maxPackBytes) break;
    docker::appendToPack(pack, name, *bytes);
  }
  return pack;
}

Names ContentStore::withChunks(const Names& trees) const {
  Names names = trees;
  for (const std::string& each : trees)
    names.merge(docker::chunksOf(tree(each).value_or(docker::FileTree())));
  return names;
}

Names ContentStore::missing(Names names) const {
  std::erase_if(names, [this](const std::string& each) {
    return (docker::isHash(each) || docker::isTreeName(each)) &&
           fs::exists(directory_ / "objects" / each);
  });
  return names;
}

Names ContentStore::objects() const {
  Names names;
  for (const fs::path& each : entriesOf(directory_ / "objects")) names.insert(each.filename());
  return names;
}

void ContentStore::writeFile(const fs::path& path, const docker::TreeEntry& entry) const {
  const base::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  requireWritten(file.get(), path);
  requireSpace(directory_, entry.size);
  for (size_t i = 0; i < entry.chunks.size(); i++) {
    const std::optional<std::string> chunk = get(entry.chunks[i]);
    if (!chunk || chunk->size() != entry.sizeOfChunk(i))
      throw std::system_error(EIO, std::generic_category(), "a stored file is damaged");
    appendBytes(file.get(), *chunk, path);
  }
}

// In a valid tree, each entry is in a directory of that tree, so no path leads through a link.
void ContentStore::checkOut(const std::string& name, const fs::path& link) const {
  const fs::path done = directory_ / "trees" / name, partial = done.string() + ".partial";
  if (!fs::exists(done)) {
    const docker::FileTree files = tree(name).value_or(docker::FileTree());
    if (files.empty()) throw std::system_error(EIO, std::generic_category(), "a tree is damaged");
    fs::create_directories(done.parent_path());
    removeCheckedOut(partial);
    std::vector<fs::path> written;
    for (const auto& [below, entry] : files) {
      const fs::path path = docker::childPath(partial.string(), below);
      if (entry.isDirectory()) {
        requireWritten(::mkdir(path.c_str(), 0700), path);
      } else if (entry.isFile()) {
        writeFile(written.emplace_back(path), entry);
      } else {
        fs::create_symlink(entry.target, path);
      }
    }
    syncFiles(directory_, written);
    for (auto each = files.rbegin(); each != files.rend(); ++each) {
      if (each->second.kind == docker::TreeEntry::Kind::link) continue;
      const std::string path = docker::childPath(partial.string(), each->first);
      requireWritten(::chmod(path.c_str(), each->second.mode), path);
      requireWritten(::lchown(path.c_str(), each->second.owner, each->second.group), path);
    }
    fs::rename(partial, done);
  }
  fs::create_directories(link.parent_path());
  requireWritten(::chmod(link.parent_path().c_str(), 0700), link);
  fs::remove(link);
  fs::create_symlink(done, link);
}

std::map<std::string, std::string> ContentStore::merged() const {
  std::map<std::string, std::string> trees;
  for (const fs::path& each : entriesOf(directory_ / "merged"))
    trees[each.filename()] = wholeFile(each);
  return trees;
}

void ContentStore::setMerged(const std::string& volume, const std::string& tree) const {
  const fs::path path = directory_ / "merged" / volume;
  if (tree.empty()) {
    fs::remove(path);
  } else if (wholeFile(path) != tree) {
    fs::create_directories(path.parent_path());
    base::writePrivateFile(path, tree);
  }
}

void ContentStore::collect(const Names& objects, const Names& keptTrees) const {
  for (const std::string& each : objects) fs::remove(directory_ / "objects" / each);
  for (const fs::path& each : entriesOf(directory_ / "trees")) {
    if (!keptTrees.contains(each.filename())) removeCheckedOut(each);
  }
  std::error_code notEmpty;
  for (const fs::path& each : entriesOf(directory_)) fs::remove(each, notEmpty);
  fs::remove(directory_, notEmpty);
}

Names linkedTrees(const fs::path& tasks) {
  Names trees;
  for (const fs::path& task : entriesOf(tasks)) {
    for (const fs::path& each : entriesOf(task)) {
      std::error_code noLink;
      const fs::path target = fs::read_symlink(each, noLink);
      if (!noLink) trees.insert(target.filename());
    }
  }
  return trees;
}

}  // namespace apps
