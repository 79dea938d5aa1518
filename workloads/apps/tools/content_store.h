#pragma once

// The mounted files of one stack on this node's disk. A value; all functions block, and throw
// std::system_error.
//
//   STACK/objects/NAME    chunks and the texts of trees (docker/file_tree.h)
//   STACK/trees/NAME      a tree as the file or directory that containers mount
//   STACK/merged/VOLUME   the name of the tree that this node last merged into the volume

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "base/api_error.h"
#include "base/offload.h"
#include "docker/file_tree.h"

namespace apps {

using Names = std::set<std::string>;

class ContentStore {
 public:
  // Throws base::ApiError if `stack` is not the name of a stack.
  ContentStore(const std::filesystem::path& root, const std::string& stack);
  // Returns the stacks that have a directory.
  static Names stacksIn(const std::filesystem::path& root);

  const std::filesystem::path& directory() const { return directory_; }
  // Creates the directory if it does not exist.
  std::filesystem::path objectsDirectory() const;

  void put(const docker::Objects& objects) const;
  // Returns nothing if the object is missing. One that is damaged is removed.
  std::optional<std::string> get(const std::string& name) const;
  std::optional<docker::FileTree> tree(const std::string& name) const;
  // Returns as many of these objects as it has and as fit into one pack.
  std::string pack(const std::vector<std::string>& names) const;
  // Returns the trees and, as far as it has them, their chunks.
  Names withChunks(const Names& trees) const;
  Names missing(Names names) const;
  Names objects() const;

  // Creates the tree's files unless they exist, and makes `link` a symbolic link to them.
  void checkOut(const std::string& name, const std::filesystem::path& link) const;

  std::map<std::string, std::string> merged() const;
  // An empty `tree` removes the entry.
  void setMerged(const std::string& volume, const std::string& tree) const;

  // Removes these objects, all checked-out trees but `keptTrees`, and the directory if it is empty.
  void collect(const Names& objects, const Names& keptTrees) const;

 private:
  void writeFile(const std::filesystem::path& path, const docker::TreeEntry& entry) const;

  std::filesystem::path directory_;
};

// Runs a function of a ContentStore on another thread, and throws its error as base::ApiError.
template <class Work>
base::Task<std::invoke_result_t<Work>> onDisk(base::Loop& loop, Work work) {
  return base::offload(loop, [work = std::move(work)] {
    try {
      return work();
    } catch (const std::system_error& error) {
      throw base::ApiError(500, error.what());
    }
  });
}

// Returns the names of the trees that the links in the directories below `tasks` lead to.
Names linkedTrees(const std::filesystem::path& tasks);

}  // namespace apps
