#pragma once

// The description of a file or a directory that a stack mounts, and the packs in which its objects
// travel. docs/design/stacks.md has the formats. Pure; drover-merge compiles this file too.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace docker {

inline constexpr uint64_t maxTreeBytes = uint64_t{256} << 20;
inline constexpr size_t maxTreeEntries = 30'000;
inline constexpr size_t chunkBytes = size_t{1} << 20;
// An object is a chunk of a file or the text of a tree.
inline constexpr size_t maxObjectBytes = size_t{7} << 20, maxPackBytes = maxObjectBytes + 4096;

struct TreeEntry {
  enum class Kind : char { directory = 'd', file = 'f', link = 'l' };

  Kind kind = Kind::directory;
  uint32_t mode = 0755, owner = 0, group = 0;
  uint64_t size = 0;
  std::vector<std::string> chunks = {};  // the SHA-256 of each chunkBytes of a file
  std::string target = {};               // of a link
  bool operator==(const TreeEntry&) const = default;

  bool isDirectory() const { return kind == Kind::directory; }
  bool isFile() const { return kind == Kind::file; }
  size_t sizeOfChunk(size_t index) const {
    return std::min<uint64_t>(chunkBytes, size - index * chunkBytes);
  }
  bool hasSameContent(const TreeEntry& other) const {
    return kind == other.kind && chunks == other.chunks && target == other.target;
  }
};

// By relative path. The root has the empty path and is no link, and each other entry is in a
// directory of the tree. A tree without entries stands for a path that does not exist.
using FileTree = std::map<std::string, TreeEntry>;
using Objects = std::map<std::string, std::string>;  // by name

// Returns the entry of a file with this content, and passes each chunk to `keep`.
using KeepChunk = std::function<void(const std::string& name, std::string_view bytes)>;
TreeEntry fileEntry(std::string_view content, uint32_t mode, const KeepChunk& keep);

// Returns the path of the directory that has the entry, and the path of an entry in a directory.
std::string parentPath(std::string_view path);
std::string childPath(std::string_view directory, std::string_view name);
// Returns what follows `directory` in `path`, or nothing if the path is not in it or equal to it.
std::optional<std::string> pathBelow(std::string_view path, std::string_view directory);

// Returns how requests and messages name a mounted path: ".", "./www" or "../shared". `directory`
// is the project's, and both have the same root.
std::string mountNameOf(const std::string& path, const std::string& directory);

// Adds the entry and its missing directories. Returns false, and changes nothing, if a file or a
// link is in place of one of those.
bool addEntry(FileTree& tree, const std::string& path, TreeEntry entry);
void removeEntries(FileTree& tree, const std::string& path);
FileTree subtree(const FileTree& tree, const std::string& path);
std::set<std::string> chunksOf(const FileTree& tree);

// The salt changes only the hash of the text.
std::string encodeTree(const FileTree& tree, std::string_view salt = "-");
// Returns nothing for text that is no valid tree within the limits.
std::optional<FileTree> decodeTree(std::string_view text);

// Clients refer to objects by their SHA-256. The trees in specs, which every client can see, have
// only its first half as their name, so that a client cannot use such a name to get their files.
bool isHash(std::string_view name);
bool isTreeName(std::string_view name);
std::string treeNameOf(std::string_view text);
bool isNameOf(std::string_view name, std::string_view bytes);

void appendToPack(std::string& pack, std::string_view name, std::string_view bytes);
// Returns nothing if the pack is malformed, or an object does not match its name.
std::optional<Objects> unpack(std::string_view pack);

// Text without spaces, control characters and bytes outside of ASCII, as in a URL.
std::string escapeWord(std::string_view text);
std::optional<std::string> unescapeWord(std::string_view word);

}  // namespace docker
