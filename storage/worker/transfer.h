#pragma once

// One run of the change stream between two workers, which this node relays and directs. The steps
// are those of storage/replication/sender.h and storage/replication/receiver.h.

#include <functional>
#include <memory>
#include <string>

#include "storage/model/plan.h"
#include "storage/worker/exec.h"

namespace storage {

// Receives a sentence about a long operation.
using Progress = std::function<void(std::string text)>;

ReplicaReport replicaReportOf(const Report& state);

class Transfer {
 public:
  struct End {
    Worker worker;
    Arguments arguments;  // after "send" or "receive"
  };
  Transfer(End sender, End receiver, Progress progress);
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;
  ~Transfer();

  base::Task<> open();
  // Continues from the replica's commit with this sequence number.
  base::Task<> begin(uint64_t sequence);
  base::Task<> scan();
  base::Task<> capture();
  base::Task<> prepare(uint64_t sequence);
  base::Task<> apply();
  // All steps, for files that nothing writes to.
  base::Task<> copy();
  // Returns how many bytes copy() would write, and changes nothing.
  base::Task<uint64_t> estimate();

  ReplicaReport replica;  // after open()
  Report ready, lastPass, committed, applied;

 private:
  base::Task<> startProcess(const End& end, std::string command, std::unique_ptr<Exec>& process);
  base::Task<> forward(std::string bytes);

  End from_, to_;
  Progress progress_;
  uint64_t forwarded_ = 0;
  std::unique_ptr<Exec> sender_, receiver_;
};

}  // namespace storage
