#include "docker/file_tree.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "base/digest.h"

namespace docker {
namespace {

constexpr std::string_view treeHeader = "drover-tree 1 ", hexadecimalDigits = "0123456789abcdef";
constexpr size_t hashDigits = 64, treeNameDigits = 32;
constexpr size_t maxEntryPath = 1024, maxEntryName = 255, maxLinkTarget = 4095;

// Removes the text up to the next separator, and returns it.
std::string_view takeUntil(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

template <class Number>
bool readWholeNumber(std::string_view word, Number& number, int base = 10) {
  const char* end = word.data() + word.size();
  const std::from_chars_result read = std::from_chars(word.data(), end, number, base);
  return read.ec == std::errc() && read.ptr == end;
}

// KIND MODE OWNER GROUP /PATH, then the target of a link, or the size and chunks of a file.
bool readTreeLine(std::string_view line, std::string& path, TreeEntry& entry) {
  const std::string_view kind = takeUntil(line, ' ');
  if (kind != "d" && kind != "f" && kind != "l") return false;
  entry.kind = static_cast<TreeEntry::Kind>(kind[0]);
  if (!readWholeNumber(takeUntil(line, ' '), entry.mode, 8) || entry.mode > 0777) return false;
  for (uint32_t* id : {&entry.owner, &entry.group}) {
    if (!readWholeNumber(takeUntil(line, ' '), *id) || *id > INT32_MAX) return false;
  }
  const std::string absolute = unescapeWord(takeUntil(line, ' ')).value_or("");
  if (!absolute.starts_with('/') || absolute.size() > maxEntryPath) return false;
  path = absolute.substr(1);
  if (entry.isDirectory()) return line.empty();
  if (!entry.isFile()) {
    entry.target = unescapeWord(line).value_or("");
    return !entry.target.empty() && entry.target.size() <= maxLinkTarget;
  }
  if (!readWholeNumber(takeUntil(line, ' '), entry.size) || entry.size > maxTreeBytes) return false;
  while (!line.empty()) entry.chunks.emplace_back(takeUntil(line, ' '));
  return entry.chunks.size() == (entry.size + chunkBytes - 1) / chunkBytes &&
         std::ranges::all_of(entry.chunks, isHash);
}

bool fitsInTree(const FileTree& tree, const std::string& path, const TreeEntry& entry) {
  if (path.empty()) return entry.kind != TreeEntry::Kind::link;
  const std::string name = path.substr(path.rfind('/') + 1);
  const auto parent = tree.find(parentPath(path));
  return !path.starts_with('/') && !name.empty() && name != "." && name != ".." &&
         name.size() <= maxEntryName && parent != tree.end() && parent->second.isDirectory();
}

}  // namespace

TreeEntry fileEntry(std::string_view content, uint32_t mode, const KeepChunk& keep) {
  TreeEntry entry{.kind = TreeEntry::Kind::file, .mode = mode, .size = content.size()};
  for (size_t start = 0; start < content.size(); start += chunkBytes) {
    const std::string_view chunk = content.substr(start, chunkBytes);
    keep(entry.chunks.emplace_back(base::sha256(chunk)), chunk);
  }
  return entry;
}

std::string parentPath(std::string_view path) {
  const size_t slash = path.rfind('/');
  return std::string(path.substr(0, slash == path.npos ? 0 : slash));
}

std::string childPath(std::string_view directory, std::string_view name) {
  return std::string(directory).append(directory.empty() || name.empty() ? "" : "/").append(name);
}

std::optional<std::string> pathBelow(std::string_view path, std::string_view directory) {
  if (directory.empty()) return std::string(path);
  if (path == directory) return "";
  if (!path.starts_with(directory) || path[directory.size()] != '/') return std::nullopt;
  return std::string(path.substr(directory.size() + 1));
}

std::string mountNameOf(const std::string& path, const std::string& directory) {
  const std::string name = std::filesystem::path(path).lexically_relative(directory);
  const bool hasPrefix = name == "." || name == ".." || name.starts_with("../");
  return hasPrefix || name.starts_with("~/") || name == "~" ? name : "./" + name;
}

bool addEntry(FileTree& tree, const std::string& path, TreeEntry entry) {
  std::vector<std::string> directories;
  for (std::string above = path; !above.empty();) {
    above = parentPath(above);
    const auto found = tree.find(above);
    if (found != tree.end() && !found->second.isDirectory()) return false;
    directories.push_back(above);
  }
  for (const std::string& each : directories) tree.try_emplace(each);
  if (!entry.isDirectory()) removeEntries(tree, path);
  tree[path] = std::move(entry);
  return true;
}

void removeEntries(FileTree& tree, const std::string& path) {
  if (path.empty()) return tree.clear();
  tree.erase(path);
  tree.erase(tree.lower_bound(path + "/"), tree.lower_bound(path + "0"));  // '0' follows '/'
}

FileTree subtree(const FileTree& tree, const std::string& path) {
  FileTree part;
  for (auto each = tree.lower_bound(path); each != tree.end() && each->first.starts_with(path);
       ++each) {
    if (const auto below = pathBelow(each->first, path)) part[*below] = each->second;
  }
  return part;
}

std::set<std::string> chunksOf(const FileTree& tree) {
  std::set<std::string> names;
  for (const auto& each : tree) names.insert(each.second.chunks.begin(), each.second.chunks.end());
  return names;
}

std::string encodeTree(const FileTree& tree, std::string_view salt) {
  std::string text = std::string(treeHeader).append(salt).append("\n");
  for (const auto& [path, entry] : tree) {
    text.append(1, static_cast<char>(entry.kind)).append(" ");
    for (const unsigned shift : {6U, 3U, 0U}) text += hexadecimalDigits[(entry.mode >> shift) & 7U];
    text.append(" ").append(std::to_string(entry.owner));
    text.append(" ").append(std::to_string(entry.group)).append(" /").append(escapeWord(path));
    if (entry.kind == TreeEntry::Kind::link) text.append(" ").append(escapeWord(entry.target));
    if (entry.isFile()) text.append(" ").append(std::to_string(entry.size));
    for (const std::string& each : entry.chunks) text.append(" ").append(each);
    text += '\n';
  }
  return text;
}

std::optional<FileTree> decodeTree(std::string_view text) {
  if (text.size() > maxObjectBytes || !takeUntil(text, '\n').starts_with(treeHeader))
    return std::nullopt;
  FileTree tree;
  uint64_t bytes = 0;
  while (!text.empty()) {
    std::string path;
    TreeEntry entry;
    if (!readTreeLine(takeUntil(text, '\n'), path, entry) || !fitsInTree(tree, path, entry))
      return std::nullopt;
    bytes += entry.size;
    if (!tree.emplace(std::move(path), std::move(entry)).second || bytes > maxTreeBytes ||
        tree.size() > maxTreeEntries)
      return std::nullopt;
  }
  return tree;
}

bool isHash(std::string_view name) {
  return name.size() == hashDigits && name.find_first_not_of(hexadecimalDigits) == name.npos;
}

bool isTreeName(std::string_view name) {
  return name.size() == treeNameDigits && name.find_first_not_of(hexadecimalDigits) == name.npos;
}

std::string treeNameOf(std::string_view text) {
  return base::sha256(text).substr(0, treeNameDigits);
}

bool isNameOf(std::string_view name, std::string_view bytes) {
  return (isHash(name) || isTreeName(name)) && base::sha256(bytes).starts_with(name);
}

void appendToPack(std::string& pack, std::string_view name, std::string_view bytes) {
  pack.append(name).append(" ").append(std::to_string(bytes.size())).append("\n").append(bytes);
}

std::optional<Objects> unpack(std::string_view pack) {
  Objects objects;
  while (!pack.empty()) {
    const std::string_view name = takeUntil(pack, ' ');
    size_t size = 0;
    if (!readWholeNumber(takeUntil(pack, '\n'), size) || size > pack.size() ||
        size > maxObjectBytes || !isNameOf(name, pack.substr(0, size)))
      return std::nullopt;
    objects.emplace(name, pack.substr(0, size));
    pack.remove_prefix(size);
  }
  return objects;
}

std::string escapeWord(std::string_view text) {
  std::string word;
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte > ' ' && byte <= '~' && byte != '%') {
      word += each;
    } else {
      word.append({'%', hexadecimalDigits[byte >> 4U], hexadecimalDigits[byte & 15U]});
    }
  }
  return word;
}

std::optional<std::string> unescapeWord(std::string_view word) {
  std::string text;
  for (size_t i = 0; i < word.size(); i++) {
    auto byte = static_cast<unsigned char>(word[i]);
    if (byte == '%') {
      if (word.size() < i + 3 || !readWholeNumber(word.substr(i + 1, 2), byte, 16))
        return std::nullopt;
      i += 2;
    }
    if (byte == 0) return std::nullopt;
    text += static_cast<char>(byte);
  }
  return text;
}

}  // namespace docker
