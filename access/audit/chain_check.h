#pragma once

// Checks the chain of one node, by itself and against the heads that other nodes have recorded.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/audit/line.h"
#include "base/loop.h"

namespace audit {

// A head of one node's chain, as another node has recorded it.
struct WitnessedHead {
  std::string node;  // the ID of the chain's node
  std::string run;   // differs for each start of its droverd
  Head head;
  std::string witness = {};  // the name of the node that recorded it
};

Entry witnessEntry(const WitnessedHead& seen, std::string nodeName);

struct ChainReport {
  uint64_t entries = 0;
  std::vector<std::string> problems = {};
  // The last head of each run of other nodes. A head covers every entry before it, and a running
  // droverd never builds on a rewritten file, so earlier heads of the same run prove nothing more.
  std::vector<WitnessedHead> witnessed = {};
};

// Takes the text of the files from the oldest to the newest. Pure.
class ChainCheck {
 public:
  // `head` is the last entry that the running process wrote. Later ones are ignored.
  explicit ChainCheck(std::optional<Head> head) : head_(std::move(head)) {}

  void add(std::string_view text);
  // `keptFrom` covers a retention that ran during the check.
  ChainReport finish(uint64_t keptFrom);

 private:
  bool isComplete() const { return head_ && last_.sequence == head_->sequence; }
  void addLine(std::string_view text);
  void addOwnEntry(const Line& line);
  void note(std::string problem);

  const std::optional<Head> head_;
  Head last_;
  uint64_t keptFrom_ = 1, unlisted_ = 0;
  ChainReport report_;
  std::vector<std::pair<uint64_t, uint64_t>> missing_;  // the first and the last of each range
  std::map<std::string, std::vector<WitnessedHead>> witnessed_;  // by node
  const std::string witness_ = memberText("Action", witnessAction),
                    retention_ = memberText("Action", retentionAction);
};

// Both read off the loop, and throw std::system_error.
base::Task<> readChain(base::Loop& loop, std::string directory, std::shared_ptr<ChainCheck> check);
// Returns the problems. Heads before the oldest file are skipped: ChainCheck judges their absence.
base::Task<std::vector<std::string>> compareHeads(base::Loop& loop, std::string directory,
                                                  std::vector<WitnessedHead> heads);

// As nodes exchange them.
std::string encode(const ChainReport& report);
std::optional<ChainReport> decodeChainReport(std::string_view json);

}  // namespace audit
