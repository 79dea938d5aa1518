#pragma once

// Reads and writes directory trees without any of the code under test.

#include <criterion/criterion.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>

namespace test {

inline void putFile(const std::string& path, std::string_view content) {
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path, std::ios::binary) << content;
}

inline std::string contentOf(const std::string& path) {
  std::ostringstream content;
  content << std::ifstream(path, std::ios::binary).rdbuf();
  return content.str();
}

inline std::string extendedAttributesOf(const std::string& path) {
  std::array<char, 1024> names{}, value{};
  std::set<std::string> all;
  const ssize_t size = ::llistxattr(path.c_str(), names.data(), names.size());
  for (ssize_t at = 0; at < size;) {
    const std::string name(names.data() + at);
    const ssize_t length = ::lgetxattr(path.c_str(), name.c_str(), value.data(), value.size());
    all.insert(name + "=" + std::string(value.data(), std::max<ssize_t>(length, 0)));
    at += std::ssize(name) + 1;
  }
  std::string text;
  for (const std::string& each : all) text.append(" ").append(each);
  return text;
}

// Everything that a replica must preserve, by relative path.
using Tree = std::map<std::string, std::string>;

inline Tree treeOf(const std::string& root) {
  Tree tree{{"", ""}};
  for (const auto& each : std::filesystem::recursive_directory_iterator(root))
    tree[each.path().string().substr(root.size())];
  std::map<ino_t, std::string> firstNames;
  for (auto& [name, text] : tree) {
    const std::string path = root + name;
    struct stat status {};
    cr_assert_eq(::lstat(path.c_str(), &status), 0);
    std::ostringstream out;
    out << std::oct << status.st_mode << std::dec << ' ' << status.st_uid << ':' << status.st_gid
        << ' ' << status.st_mtim.tv_sec << '.' << status.st_mtim.tv_nsec;
    if (S_ISLNK(status.st_mode)) out << " -> " << std::filesystem::read_symlink(path);
    if (S_ISREG(status.st_mode))
      out << " size " << status.st_size << " hash " << std::hash<std::string>()(contentOf(path))
          << " inode of " << firstNames.emplace(status.st_ino, name).first->second;
    if (!S_ISSOCK(status.st_mode)) text = out.str() + extendedAttributesOf(path);
  }
  std::erase_if(tree, [](const auto& each) { return each.second.empty(); });
  return tree;
}

// Returns the first difference, or an empty string.
inline std::string differenceOf(const Tree& expected, const Tree& actual) {
  const auto [one, other] =
      std::mismatch(expected.begin(), expected.end(), actual.begin(), actual.end());
  if (one == expected.end() && other == actual.end()) return "";
  return "expected " + (one == expected.end() ? "nothing" : one->first + ": " + one->second) +
         ", found " + (other == actual.end() ? "nothing" : other->first + ": " + other->second);
}

inline void requireTree(const std::string& root, const Tree& expected) {
  const std::string difference = differenceOf(expected, treeOf(root));
  cr_assert(difference.empty(), "%s", difference.c_str());
}

}  // namespace test
