#pragma once

// The changes that make a replica equal to its volume, and their encoding. Pure.
//
// A pass changes each path once, and each operation replaces whatever is in its way. Applying a
// pass again after a crash therefore gives the same result.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace replication {

struct Operation {
  enum class Kind : uint8_t {
    remove,
    directory,
    createFile,  // `size`; replaces the inode
    updateFile,  // `size`; keeps the inode and its content
    data,        // `bytes` at `offset` of the last file
    hole,        // `size` zero bytes at `offset` of the last file
    hardLink,    // `bytes` is the path of the existing file
    symlink,     // `bytes` is the target
    special,     // `size` is the file type, and `offset` the device number
    attributes,  // `bytes` is as in attributes.h; the path may be empty, for the root
  };
  Kind kind = Kind::remove;
  std::string_view path = {};
  uint64_t size = 0;
  uint64_t offset = 0;
  std::string_view bytes = {};
};

// Returns whether it is one component of a path, other than "." and "..".
bool isValidName(std::string_view name);

// The views point into `batch`. Throws if any operation is invalid.
std::vector<Operation> decodeOperations(std::string_view batch);

// Collects operations into batches of about a megabyte.
class BatchWriter {
 public:
  using Output = std::function<void(std::string_view batch)>;
  explicit BatchWriter(Output output) : output_(std::move(output)) {}

  void add(const Operation& operation);
  void flush();
  uint64_t count() const { return count_; }

 private:
  Output output_;
  std::string batch_;
  uint64_t count_ = 0;
};

}  // namespace replication
