#pragma once

// A fake of the disks of all hosts and of the backup target: directories by path, such as
// "host-1/volumes/db". The files of a volume are reduced to the number of the last write. Every
// change is durable at once, and no disk is ever full.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace storage_faults {

struct Files {
  std::string volume;  // for which they were written
  uint64_t write = 0;  // 0 for no files
  bool isPartial = false;

  bool operator==(const Files&) const = default;
};

struct SavedSnapshot {
  std::string resticId;
  std::vector<std::string> tags;
  Files files;

  bool operator==(const SavedSnapshot&) const = default;
};

// The part of a directory that the change stream copies.
struct Content {
  Files files;
  std::optional<std::vector<SavedSnapshot>> repository;

  bool operator==(const Content&) const = default;
  bool isEmpty() const { return *this == Content(); }
};

// These two follow storage/replication/replica_state.h. A commit holds the result of its spooled
// passes.
struct Commit {
  uint64_t sequence = 0, epoch = 0;
  int64_t capturedAtMs = 0;
  Content content;
};

struct ReplicaState {
  uint64_t epoch = 0, sealedFor = 0;
  uint64_t treeIdentity = 0;
  bool isApplying = false;
  Commit committed, prepared;
};

struct Directory {
  uint64_t identity = 0;
  int64_t createdAt = 0;  // seconds
  Content content;
  // Of a store.
  ReplicaState replica;
  uint64_t markedTree = 0;
  // Of a sender's index: the sequence number of its last commit.
  uint64_t sequence = 0;
};

class Disks {
 public:
  Directory* find(const std::string& path);
  // Creates the directory if it is missing.
  Directory& open(const std::string& path);
  // Returns an empty content for a missing directory.
  Content contentOf(const std::string& path) const;

  // These include the directories below the path.
  void remove(const std::string& path);
  void rename(const std::string& from, const std::string& to);

  const std::map<std::string, Directory>& all() const { return all_; }

 private:
  std::map<std::string, Directory> all_;
  uint64_t lastIdentity_ = 100;  // storage/model/loss.cc reserves the first ones
};

inline std::string volumePath(const std::string& host, const std::string& volume) {
  return host + "/volumes/" + volume + "/_data";
}

inline bool isWithin(const std::string& path, const std::string& directory) {
  return path.starts_with(directory) &&
         (path.size() == directory.size() || path[directory.size()] == '/');
}

}  // namespace storage_faults
