#pragma once

// A fake Docker Engine: the containers, volumes, execs and events of one host. A container that is
// not a worker writes to its volumes while it runs. It never exits by itself, and stops at once.
// There are no networks or health checks, every image exists, and a mount follows its path when a
// directory is renamed. engine_api.h serves it on a socket.
//
// The methods throw base::ApiError as the engine would respond.

#include <list>
#include <map>
#include <string>
#include <vector>

#include "test/storage_faults/process.h"

namespace storage_faults {

struct Container {
  struct Mount {
    std::string source, target;  // the source is a volume's name, or the path of a bind
    bool isWritable = true;

    bool isVolume() const { return !source.starts_with('/'); }
  };

  std::string id, name;
  std::string spec;  // the body of its create request
  std::string restartPolicy;
  std::vector<Mount> mounts;
  std::string state = "created";
  bool autoRemoves = false, isStoppedByUser = false;
  int exitCode = 0;
  int64_t createdAtMs = 0, startedAtMs = 0, finishedAtMs = 0, usedAtMs = 0;

  bool isActive() const { return state == "running" || state == "paused"; }
  bool isWorker() const { return name.starts_with("drover.storage."); }
  bool uses(const std::string& volume) const;
};

class FakeEngine {
 public:
  FakeEngine(World& world, std::string host) : world(world), host(std::move(host)) {}

  // Takes a name or a prefix of an ID.
  Container& container(const std::string& reference);
  Container& create(const std::string& name, const std::string& spec);
  void start(Container& container);
  // `how` is "stop" or "kill".
  void stop(Container& container, const std::string& how);
  void pause(Container& container);
  void unpause(Container& container);
  void remove(Container& container);

  void createVolume(const std::string& name, std::map<std::string, std::string> labels = {});
  void removeVolume(const std::string& name);
  Process::Mounts mountsOf(const Container& container) const;

  void emit(const Container& container, const std::string& action);
  // Ends the workers of jobs after a minute without a process.
  void removeIdleWorkers();
  void losePower();
  // Applies the restart policies.
  void boot();

  World& world;
  const std::string host;
  std::list<Container> containers;                                    // newest first
  std::map<std::string, std::map<std::string, std::string>> volumes;  // their labels, by name
  std::vector<Process*> processes;
  std::string events;  // all so far, one on each line
  base::Event emitted;

 private:
  void end(Container& container, int exitCode);
  void emitMounts(const Container& container, const std::string& action);
  void emit(const std::string& type, const std::string& action, const std::string& id,
            const std::map<std::string, std::string>& attributes);
  Writer writerOf(const Container& container) const;
};

// The engine's data directory, as it reports it.
inline const std::string dataRoot = "/var/lib/docker";

}  // namespace storage_faults
