#include "storage/replication/replica_state.h"

#include <fcntl.h>

#include <cstdio>
#include <stdexcept>
#include <string>
#include <vector>

#include "storage/replication/files.h"
#include "storage/replication/frame.h"
#include "storage/replication/index.h"

namespace replication {
namespace {

constexpr uint64_t stateVersion = 1;

uint64_t millisecondsOn(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return static_cast<uint64_t>(nanosecondsOf(now) / 1'000'000);
}

uint64_t bootDigest() {
  const base::Fd file(::open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC));
  std::string id(64, '\0');
  return file && readFully(file.get(), id) > 0 ? digestOf(id, 0) : 0;
}

// The file is the version and these numbers, compressed for the sake of the checksum.
std::vector<uint64_t*> storedFields(ReplicaState& state) {
  std::vector<uint64_t*> fields{&state.epoch,     &state.appliedPass, &state.isApplying,
                                &state.appliedAt, &state.sealedFor,   &state.sealedInode};
  for (Commit* each : {&state.committed, &state.prepared})
    fields.insert(fields.end(),
                  {&each->sequence, &each->epoch, &each->token, &each->lastPass,
                   &each->captured.boot, &each->captured.sinceBoot, &each->captured.wallTime});
  return fields;
}

}  // namespace

Moment Moment::ago(uint64_t milliseconds) {
  return {bootDigest(), millisecondsOn(CLOCK_BOOTTIME) - milliseconds,
          millisecondsOn(CLOCK_REALTIME) - milliseconds};
}

uint64_t Moment::age() const {
  const Moment now = ago(0);
  if (boot != 0 && boot == now.boot) return now.sinceBoot - sinceBoot;
  return now.wallTime > wallTime + now.sinceBoot ? now.wallTime - wallTime : now.sinceBoot;
}

ReplicaState loadReplicaState(int directory) {
  const base::Fd file(::openat(directory, "state", O_RDONLY | O_CLOEXEC));
  if (!file && errno == ENOENT) return {};
  if (!file) throwErrno("open the replica's state");
  std::string bytes(1024, '\0');
  bytes.resize(readFully(file.get(), bytes));
  ReplicaState state;
  try {
    const std::string payload = decompress(bytes);
    PayloadReader reader(payload);
    if (reader.number() != stateVersion) return {};
    for (uint64_t* field : storedFields(state)) *field = reader.number();
  } catch (const std::runtime_error&) {
    return {};
  }
  return state;
}

void saveReplicaState(int directory, const ReplicaState& state) {
  std::string payload;
  appendNumber(payload, stateVersion);
  ReplicaState copy = state;
  for (const uint64_t* field : storedFields(copy)) appendNumber(payload, *field);
  const base::Fd file(
      ::openat(directory, "state.new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file) throwErrno("write the replica's state");
  writeFully(file.get(), compress(payload));
  require(::fsync(file.get()), "sync the replica's state");
  require(::renameat(directory, "state.new", directory, "state"), "replace the replica's state");
  require(::fsync(directory), "sync the replica's state");
}

}  // namespace replication
