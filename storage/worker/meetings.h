#pragma once

// Runs one operation on several nodes in step, such as the snapshot of a group. Each node runs a
// part, and the parts wait for each other at numbered steps. The node that has convened them keeps
// the count. If one part fails, or that node is gone, the others fail at their next step.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "storage/worker/peers.h"

namespace storage {

// One part's side of a meeting. A default one has nobody to wait for.
class Party {
 public:
  Party() = default;
  Party(Peers& peers, const rapidjson::Value& invitation);

  bool isAlone() const { return size_ < 2; }
  uint64_t step() const { return step_; }
  // Waits until all parts have reached their next step. Returns whether all of them were `ok`.
  base::Task<bool> meet(bool ok = true) { return meetAt(step_ + 1, ok); }
  // The same for a later step. The steps in between count as failed.
  base::Task<bool> meetAt(uint64_t step, bool ok);
  // Runs `task` in one part after the other, always in the same order. Locks that are taken this
  // way cannot deadlock with those of another meeting.
  base::Task<> inTurn(base::Task<> task);
  // When the last step was complete, in milliseconds since 1970. It is the same in all parts.
  int64_t metAtMs() const { return metAtMs_; }

 private:
  Peers* peers_ = nullptr;
  std::string id_, host_;
  uint64_t size_ = 1, position_ = 0, step_ = 0;
  int64_t metAtMs_ = 0;
};

class Meetings {
 public:
  Meetings(base::Loop& loop, Peers& peers);

  using Part = std::function<base::Task<>(Party& party, std::string request)>;
  // Lets other nodes run `part` here.
  void handle(const std::string& operation, Part part);
  // Runs the operation with each node's request, and this node's as `own`. Throws the first error
  // after all parts have ended.
  base::Task<> convene(std::string operation, std::map<std::string, std::string> requests,
                       Part own);

 private:
  struct Meeting {
    std::map<std::string, uint64_t> reached;  // by node
    std::set<uint64_t> failedSteps;
    std::map<uint64_t, int64_t> completedAt;
    std::string error;
  };
  base::Task<> attend(std::string id, std::string node, base::Task<> part);
  base::Task<std::string> serve(Part part, std::string invitation);
  base::Task<std::string> meetHere(std::string request);

  base::Loop& loop_;
  Peers& peers_;
  std::map<std::string, Meeting> meetings_;
  base::Event changed_;
};

}  // namespace storage
