#pragma once

// A fake process in a worker: its arguments, its mounts, its locks and the hijacked stream of its
// exec. fake_worker.h has the program that it runs.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/stream.h"
#include "storage/replication/frame.h"
#include "test/storage_faults/world.h"

namespace storage_faults {

// Ends a process without a status line.
struct Killed {};

class Process {
 public:
  // Paths of the disks, by path in the container.
  using Mounts = std::map<std::string, std::string>;

  // The process is in `table`, the processes of its host, for as long as it exists.
  Process(World& world, std::vector<Process*>& table, base::Stream& stream, std::string host,
          std::string container, Mounts mounts, const std::vector<std::string>& command);
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;
  ~Process() { std::erase(table_, this); }

  std::string text(const std::string& argument) const;
  uint64_t number(const std::string& argument) const;
  // Returns the path on the disks. One outside of all mounts leads to no directory.
  std::string resolve(const std::string& path) const;

  // A point at which the process can fail or die.
  base::Task<> step(std::string what);
  void kill();

  // A lock ends with its process.
  bool tryLock(const std::string& name);
  base::Task<> lock(std::string name);
  void seize(const std::string& name);
  void unlock(const std::string& name) { locks_.erase(name); }

  base::Task<replication::Frame> nextFrame();
  base::Task<std::string> expectFrame(replication::FrameType type);
  bool hasInputEnded();
  base::Task<> sendFrame(replication::FrameType type, std::string payload);
  base::Task<> print(std::string bytes) { return write(1, std::move(bytes)); }
  base::Task<> printError(const std::string& line) { return write(2, line + "\n"); }
  // Writes a status line, after a step.
  base::Task<> report(std::string line);

  World& world;
  const std::string host, container, verb;
  std::vector<std::string> program;  // the words after "--"

 private:
  base::Task<> write(char descriptor, std::string bytes);

  std::vector<Process*>& table_;
  base::Stream& stream_;
  Mounts mounts_;
  std::map<std::string, std::string> arguments_;
  std::set<std::string> locks_;
  std::string input_;
  bool isKilled_ = false;
};

// Returns " NAME=VALUE" for a status line.
inline std::string field(const std::string& name, uint64_t value) {
  return " " + name + "=" + std::to_string(value);
}

}  // namespace storage_faults
