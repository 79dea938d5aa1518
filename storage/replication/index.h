#pragma once

// What a replica contains, as its sender knows it. The index is a cache: if it is missing or out of
// date, the replica computes a new one from its files.

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace replication {

inline constexpr size_t blockSize = 16 * 1024;

using BlockHash = std::array<uint64_t, 2>;
// XXH3-128 and XXH3-64.
BlockHash hashBlock(std::string_view bytes, uint64_t seed);
uint64_t digestOf(std::string_view bytes, uint64_t seed);

struct Block {
  uint64_t number = 0;
  BlockHash hash{};  // without trailing zero bytes
  bool operator==(const Block&) const = default;
};

// One inode of the replica.
struct Inode {
  uint64_t attributes = 0;  // a digest, which includes a link's target or a device's number
  uint64_t size = 0;
  std::vector<Block> blocks;  // in order, without those that are all zero

  // The source file when it was last read. Both are 0 if that is unknown.
  uint64_t source = 0;  // a digest of its device and inode numbers
  uint64_t stamp = 0;   // a digest of these, its size, its mtime and its ctime
  // It can have changed without a change of its stamp, so the next pass reads it again.
  bool isSuspect = true;
  // It has a name outside of the tree, or an excluded one, so it must not be changed in place.
  bool isLinkedOutside = false;
};

struct Entry {
  enum class Type : uint8_t { missing, directory, file, other };
  std::string name;
  Type type = Type::missing;
  std::shared_ptr<Inode> inode = nullptr;  // hard links share it
  std::vector<Entry> children = {};        // by name
};

struct Index {
  uint64_t seed = 0;   // of all hashes; random, so that an application cannot provoke a collision
  uint64_t token = 0;  // identifies the commit that it describes; 0 for none
  Entry root{"", Entry::Type::directory, std::make_shared<Inode>()};
};

// Writes frames. `withSources` is false for an index that goes to another host.
void writeIndex(int fd, const Index& index, bool withSources);
// `firstPayload` is that of the first frame, which the caller has read. Throws for invalid input.
Index readIndex(int fd, std::string_view firstPayload);

// Returns the number of entries whose type, content or attributes differ.
uint64_t countDifferences(const Entry& one, const Entry& other);

}  // namespace replication
