#pragma once

// Applies operations to a directory tree. No operation reaches anything outside of it.

#include <string>
#include <string_view>

#include "base/fd.h"
#include "storage/replication/exclusions.h"
#include "storage/replication/operation.h"

namespace replication {

class Applier {
 public:
  // `root` must stay open. The removal of a directory spares the `kept` entries in it.
  explicit Applier(int root, Exclusions kept = {}) : root_(root), kept_(std::move(kept)) {}

  void apply(const Operation& operation);

 private:
  struct Place {
    int directory;
    std::string name;
  };
  Place locate(std::string_view path);
  void clearPlace(std::string_view path);
  bool removeUnlessKept(int parent, const std::string& name, const std::string& path, size_t depth);
  void makeDirectory(std::string_view path);
  void openFile(const Operation& operation);
  void writeToFile(const Operation& operation);
  void makeNode(const Operation& operation);

  int root_;
  Exclusions kept_;
  std::string directoryPath_;  // the parent of the last path
  base::Fd directory_;
  base::Fd file_;
  uint64_t fileSize_ = 0;
};

}  // namespace replication
