#pragma once

// The entries of a tree that are neither copied nor changed. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace replication {

class Exclusions {
 public:
  Exclusions() = default;
  // Each line is a pattern of fnmatch(3). With a leading slash it is a path from the tree's root,
  // and otherwise a name at any depth.
  explicit Exclusions(std::string_view lines);

  bool isEmpty() const { return patterns_.empty(); }
  // Differs between sets of patterns, and is 0 without any.
  uint64_t digest() const { return digest_; }
  // `path` is relative to the root. Its parents are not examined.
  bool matches(const std::string& path) const;
  // Also true for an entry below one that matches.
  bool covers(const std::string& path) const;

 private:
  std::vector<std::string> patterns_;
  uint64_t digest_ = 0;
};

}  // namespace replication
