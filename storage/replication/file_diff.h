#pragma once

// Finds the blocks in which a file differs from its copy on the replica.

#include <string_view>
#include <vector>

#include "storage/replication/index.h"
#include "storage/replication/operation.h"

namespace replication {

class FileDiff {
 public:
  FileDiff(BatchWriter& out, uint64_t seed) : out_(out), seed_(seed), buffer_(16 * blockSize) {}

  struct Source {
    int fd;
    uint64_t size;
    std::string_view path;
    std::string_view attributes;  // encoded
  };
  // Writes the operations that make the replica's file equal to `source`, and updates `inode`.
  // `isOpen` means that the last operation has created the file.
  // Returns the number of bytes read.
  uint64_t update(const Source& source, Inode& inode, bool isOpen);

 private:
  void compareBlock(uint64_t number, std::string_view bytes);
  void eraseBlocksBefore(uint64_t number);
  void openFile();

  BatchWriter& out_;
  const uint64_t seed_;
  std::vector<char> buffer_;

  // Of the file in hand.
  Source source_{};
  bool isOpen_ = false;
  std::vector<Block> before_, after_;
  size_t next_ = 0;  // in before_
};

}  // namespace replication
