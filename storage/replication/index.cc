#include "storage/replication/index.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <unordered_map>

#include "storage/replication/files.h"
#include "storage/replication/frame.h"
#include "storage/replication/operation.h"

// An index is a version, the seed, the token, and the entries depth first. It is split into frames
// between any two values.

namespace replication {
namespace {

constexpr uint64_t indexVersion = 1;
constexpr uint64_t linkedOutside = 2;  // in place of the 1 of a suspect inode
constexpr size_t indexPartSize = 256 * 1024;
constexpr int indexCompression = -100;  // hashes do not compress, so only the checksum matters

class IndexWriter {
 public:
  IndexWriter(int fd, bool withSources) : fd_(fd), withSources_(withSources) {}

  void write(const Index& index) {
    for (uint64_t each : {indexVersion, index.seed, index.token}) number(each);
    entry(index.root);
    flush();
    writeFrame(fd_, FrameType::end);
  }

 private:
  void flush() {
    writeFrame(fd_, FrameType::index, compress(part_, indexCompression));
    part_.clear();
  }
  void number(uint64_t value) {
    if (part_.size() >= indexPartSize) flush();
    appendNumber(part_, value);
  }
  template <size_t count>
  void digests(const std::array<uint64_t, count>& values) {
    appendText(part_, {reinterpret_cast<const char*>(values.data()), sizeof values});
  }

  void entry(const Entry& each) {
    number(static_cast<uint64_t>(each.type));
    appendText(part_, each.name);
    bool isNew = true;
    if (each.inode.use_count() > 1) {
      const auto [known, isInserted] = links_.emplace(each.inode.get(), links_.size() + 1);
      number(known->second);
      isNew = isInserted;
    } else {
      number(0);
    }
    if (isNew) inode(*each.inode);
    number(each.children.size());
    for (const Entry& child : each.children) entry(child);
  }

  void inode(const Inode& each) {
    digests<3>({each.attributes, withSources_ ? each.source : 0, withSources_ ? each.stamp : 0});
    number(withSources_ ? each.isSuspect : each.isLinkedOutside ? linkedOutside : 1);
    number(each.size);
    number(each.blocks.size());
    for (const Block& block : each.blocks) {
      number(block.number);
      digests(block.hash);
    }
  }

  int fd_;
  bool withSources_;
  std::string part_;
  std::unordered_map<const Inode*, uint64_t> links_;
};

class IndexReader {
 public:
  IndexReader(int fd, std::string_view first) : fd_(fd), part_(decompress(first)), reader_(part_) {}

  Index read() {
    if (number() != indexVersion) throwMalformed("unknown index version");
    Index index{number(), number(), entry(0)};
    if (index.root.type != Entry::Type::directory) throwMalformed("the root is not a directory");
    expectFrame(fd_, FrameType::end);
    return index;
  }

 private:
  uint64_t number() {
    if (reader_.atEnd()) {
      part_ = decompress(expectFrame(fd_, FrameType::index));
      reader_ = PayloadReader(part_);
    }
    return reader_.number();
  }
  template <size_t count>
  std::array<uint64_t, count> digests() {
    std::array<uint64_t, count> values{};
    const std::string_view bytes = reader_.text();
    if (bytes.size() != sizeof values) throwMalformed("invalid digest");
    std::memcpy(values.data(), bytes.data(), sizeof values);
    return values;
  }

  Entry entry(size_t depth) {
    const uint64_t type = number();
    Entry each{std::string(reader_.text()), static_cast<Entry::Type>(type)};
    const uint64_t link = number();
    if (type == 0 || type > static_cast<uint64_t>(Entry::Type::other) || depth > maxDepth + 1 ||
        (depth > 0 && !isValidName(each.name)) || link > links_.size() + 1 ||
        (link > 0 && each.type != Entry::Type::file))
      throwMalformed("invalid index entry");
    if (link > links_.size()) links_.push_back(inode());
    each.inode = link > 0 ? links_[link - 1] : inode();
    const uint64_t count = number();
    each.children.reserve(std::min<uint64_t>(count, 1024));
    for (uint64_t i = 0; i < count; i++) {
      Entry child = entry(depth + 1);
      if (each.type != Entry::Type::directory || (i > 0 && child.name <= each.children.back().name))
        throwMalformed("index entries are out of order");
      each.children.push_back(std::move(child));
    }
    return each;
  }

  std::shared_ptr<Inode> inode() {
    auto each = std::make_shared<Inode>();
    const auto [attributes, source, stamp] = digests<3>();
    each->attributes = attributes;
    each->source = source;
    each->stamp = stamp;
    const uint64_t doubt = number();
    each->isSuspect = doubt != 0;
    each->isLinkedOutside = doubt == linkedOutside;
    each->size = number();
    for (uint64_t left = number(); left > 0; left--) {
      const Block block{number(), digests<2>()};
      if (!each->blocks.empty() && block.number <= each->blocks.back().number)
        throwMalformed("blocks are out of order");
      each->blocks.push_back(block);
    }
    return each;
  }

  int fd_;
  std::string part_;
  PayloadReader reader_;
  std::vector<std::shared_ptr<Inode>> links_;
};

}  // namespace

BlockHash hashBlock(std::string_view bytes, uint64_t seed) {
  const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.data(), bytes.size(), seed);
  return {hash.low64, hash.high64};
}

uint64_t digestOf(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

void writeIndex(int fd, const Index& index, bool withSources) {
  IndexWriter(fd, withSources).write(index);
}

Index readIndex(int fd, std::string_view firstPayload) {
  return IndexReader(fd, firstPayload).read();
}

uint64_t countDifferences(const Entry& one, const Entry& other) {
  const Inode &first = *one.inode, &second = *other.inode;
  uint64_t count = one.type != other.type || first.attributes != second.attributes ||
                   first.size != second.size || first.blocks != second.blocks;
  uint64_t paired = 0;
  for (const Entry& child : one.children) {
    const auto match = std::lower_bound(
        other.children.begin(), other.children.end(), child.name,
        [](const Entry& each, const std::string& name) { return each.name < name; });
    if (match == other.children.end() || match->name != child.name) continue;
    paired++;
    count += countDifferences(child, *match);
  }
  return count + one.children.size() + other.children.size() - 2 * paired;
}

}  // namespace replication
