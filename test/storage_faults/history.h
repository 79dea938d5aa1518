#pragma once

// The writes to one volume. They form a tree, because a failover or a rollback continues from an
// earlier write. Write 0 is the empty volume. Pure.

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

namespace storage_faults {

class History {
 public:
  // `write` is greater than all earlier ones.
  void add(uint64_t write, uint64_t parent) {
    size_t branch = writes_.at(parent).branch;
    if (writes_.at(parent).lastChild != 0) {
      branch = forks_.size();
      forks_.push_back(parent);
    }
    writes_.at(parent).lastChild = write;
    writes_[write].branch = branch;
  }

  uint64_t commonAncestor(uint64_t one, uint64_t other) const {
    for (;;) {
      const size_t first = writes_.at(one).branch, second = writes_.at(other).branch;
      if (first == second) return std::min(one, other);
      (first > second ? one : other) = forks_[std::max(first, second)];
    }
  }

  bool includes(uint64_t files, uint64_t write) const {
    return commonAncestor(files, write) == write;
  }

  // Returns whether the volume had always changed again before the write `moment` to any volume.
  bool isOverwrittenBefore(uint64_t write, uint64_t moment) const {
    const uint64_t next = writes_.at(write).lastChild;
    return next != 0 && next < moment;
  }

 private:
  struct Write {
    size_t branch = 0;
    uint64_t lastChild = 0;
  };

  std::map<uint64_t, Write> writes_{{0, {}}};
  std::vector<uint64_t> forks_{0};  // by branch: the parent of its first write
};

}  // namespace storage_faults
