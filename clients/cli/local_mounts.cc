#include "clients/cli/local_mounts.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/digest.h"
#include "clients/cli/deployment.h"
#include "docker/file_tree.h"
#include "docker/mount_source.h"

namespace cli {
namespace {

// Keeps the target of a request short.
constexpr size_t listingsPerRequest = 64;

struct LocalChunk {
  std::string file;
  uint64_t offset = 0;
};

std::string readLocalChunk(const LocalChunk& chunk) {
  std::ifstream file(chunk.file, std::ios::binary);
  if (!file) throw std::runtime_error("cannot read " + chunk.file);
  std::string bytes(docker::chunkBytes, '\0');
  file.seekg(static_cast<std::streamoff>(chunk.offset));
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(file.gcount()));
  return bytes;
}

class LocalMounts {
 public:
  explicit LocalMounts(Words excluded) : excluded_(std::move(excluded)) {}

  // Returns the hash of the path's listing, or an empty string if it does not exist. Throws
  // std::runtime_error.
  std::string list(const std::string& path) {
    docker::FileTree tree;
    uint64_t bytes = 0;
    addEntries(path, "", tree, bytes);
    if (tree.empty()) return "";
    for (auto& [below, entry] : tree) {
      for (LocalChunk chunk{docker::childPath(path, below)}; chunk.offset < entry.size;
           chunk.offset += docker::chunkBytes) {
        const std::string content = readLocalChunk(chunk);
        if (content.size() != entry.sizeOfChunk(entry.chunks.size()))
          throw std::runtime_error(chunk.file + " has changed while it was read");
        chunks_.emplace(entry.chunks.emplace_back(base::sha256(content)), chunk);
      }
    }
    std::string text = docker::encodeTree(tree);
    if (!docker::decodeTree(text)) throw std::runtime_error("the paths in it are too long");
    std::string hash = base::sha256(text);
    listings_[hash] = std::move(text);
    return hash;
  }

  void send(Context& context, const std::string& stack, const Words& hashes) const {
    Request request{"POST", stackPath(stack) + "/objects?"};
    for (const std::string& each : hashes) request.target += "listing=" + each + "&";
    const auto ask = [&] { return context.client.call<api::MissingObjects>(request).missing; };
    Words missing = ask();
    if (missing.empty()) return;
    const Progress progress(context, "Sending the mounted files");
    for (std::set<std::string> sent; !missing.empty();) {
      request.body = packOf(missing, sent);
      missing = ask();
    }
  }

 private:
  // A link is followed only if it is the mounted path itself, as the engine does.
  void addEntries(const std::string& path, const std::string& below, docker::FileTree& tree,
                  uint64_t& bytes) const {
    using Kind = docker::TreeEntry::Kind;
    if (isExcluded(path, excluded_)) return;
    struct stat status {};
    if ((below.empty() ? ::stat : ::lstat)(path.c_str(), &status) != 0) {
      if (errno == ENOENT) return;
      throw std::system_error(errno, std::generic_category(), "cannot read " + path);
    }
    const bool isLink = S_ISLNK(status.st_mode), isFile = S_ISREG(status.st_mode);
    if (!isLink && !isFile && !S_ISDIR(status.st_mode)) {
      if (below.empty()) throw std::runtime_error("it is a socket, a pipe or a device");
      return;  // it belongs to a process on this machine
    }
    const auto idOf = [](uint32_t id) { return id > INT32_MAX ? 0 : id; };
    docker::TreeEntry& entry = tree[below];
    entry = {isLink   ? Kind::link
             : isFile ? Kind::file
                      : Kind::directory,
             status.st_mode & 0777U, idOf(status.st_uid), idOf(status.st_gid)};
    if (isLink) entry.target = std::filesystem::read_symlink(path);
    if (isFile) bytes += entry.size = static_cast<uint64_t>(status.st_size);
    if (bytes > docker::maxTreeBytes || tree.size() > docker::maxTreeEntries)
      throw std::runtime_error("it exceeds the limit of 256 MiB in 30,000 files");
    if (!entry.isDirectory()) return;
    std::error_code error;
    for (const auto& each : std::filesystem::directory_iterator(path, error)) {
      const std::string name = each.path().filename();
      if (name != ".git") addEntries(each.path(), docker::childPath(below, name), tree, bytes);
    }
    if (error) throw std::system_error(error, "cannot read " + path);
  }

  std::string packOf(const Words& names, std::set<std::string>& sent) const {
    constexpr size_t headerBytes = 80;
    std::string pack;
    for (const std::string& name : names) {
      if ((!listings_.contains(name) && !chunks_.contains(name)) || sent.contains(name))
        throw std::runtime_error("the server does not keep the mounted files; deploy again");
      const std::string bytes =
          listings_.contains(name) ? listings_.at(name) : readLocalChunk(chunks_.at(name));
      if (!docker::isNameOf(name, bytes))
        throw std::runtime_error(chunks_.at(name).file +
                                 " has changed while it was read; deploy again");
      if (pack.size() + headerBytes + bytes.size() > docker::maxPackBytes) break;
      docker::appendToPack(pack, name, bytes);
      sent.insert(name);
    }
    return pack;
  }

  Words excluded_;
  docker::Objects listings_;
  std::map<std::string, LocalChunk> chunks_;
};

}  // namespace

Words excludedPaths(const Context& context) {
  Words paths;
  for (const std::string& each : context.values("exclude"))
    paths.push_back(docker::cleanSource(std::filesystem::absolute(each).string()));
  return paths;
}

bool isExcluded(const std::string& path, const Words& excluded) {
  return std::ranges::any_of(excluded,
                             [&](auto& each) { return docker::pathBelow(path, each).has_value(); });
}

void addLocalMounts(Context& context, const std::string& stack, const std::string& directory,
                    const std::vector<std::string>& paths, api::Deploy& deploy) {
  if (paths.empty()) return;
  LocalMounts mounts(excludedPaths(context));
  std::map<std::string, std::string> listings, errors;
  Words hashes;
  for (const std::string& path : paths) {
    const std::string name = docker::mountNameOf(path, directory);
    try {
      listings[name] = mounts.list(path);
      if (!listings[name].empty()) hashes.push_back(listings[name]);
    } catch (const std::runtime_error& error) {
      // Only the server knows whether the service is in an enabled profile.
      errors[name] = printable(error.what()) +
                     "; to keep using data where it is, mount its absolute path and constrain the "
                     "service to that node; put other files in an image, or leave them out with "
                     "--exclude PATH";
    }
  }
  do {
    const auto end =
        hashes.begin() + std::min<std::ptrdiff_t>(std::ssize(hashes), listingsPerRequest);
    mounts.send(context, stack, Words(hashes.begin(), end));
    hashes.erase(hashes.begin(), end);
  } while (!hashes.empty());
  deploy.mounts = {directory, std::move(listings), std::move(errors)};
}

}  // namespace cli
