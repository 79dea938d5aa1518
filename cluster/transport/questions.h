#pragma once

// Questions that other nodes are asked by datagram, with a yes or a no for an answer: which answer
// counts, and whom not to ask for a while. Pure: what is sent, and the time, are others' business.
//
// A question is for one node, and has a number that is drawn at random. The first answer with that
// number counts, if it is that node's and somebody still waits for it. Who does not answer (UDP may
// be blocked) is not asked for a second, then for two, and so on up to a minute, until it answers
// one.

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <unordered_map>

#include "base/backoff.h"
#include "base/task.h"
#include "cluster/types.h"

namespace cluster {

class Questions {
 public:
  // What became of those that were asked.
  struct Counts {
    uint64_t yes = 0;
    uint64_t no = 0;
    uint64_t unanswered = 0;
  };

  // `seed` decides the numbers.
  explicit Questions(uint64_t seed) : random_(seed) {}
  Questions(const Questions&) = delete;
  Questions& operator=(const Questions&) = delete;

  // One, for as long as somebody waits for its answer.
  class Question {
   public:
    // `all` must outlive it.
    Question(Questions& all, const NodeId& to);
    Question(const Question&) = delete;
    Question& operator=(const Question&) = delete;
    ~Question();

    uint64_t number() const { return number_; }
    const std::optional<bool>& answer() const { return answer_; }
    // Fires when the answer comes.
    base::Event& answered() { return answered_; }
    // It was sent, and there was time enough for an answer: counts what became of it.
    void end(Time now);

   private:
    friend class Questions;
    Questions& all_;
    NodeId to_;
    uint64_t number_;
    std::optional<bool> answer_;
    base::Event answered_;
  };

  // Whether this node may be asked.
  bool mayAsk(Time now, const NodeId& node) const;
  // An answer came. False if it counts for nothing: nobody waits for it, of this sender, any more.
  bool take(const NodeId& sender, uint64_t number, bool answer);
  // The node is none of the cluster's any more.
  void forget(const NodeId& node) { silent_.erase(node); }

  const Counts& counts() const { return counts_; }

 private:
  std::mt19937_64 random_;
  std::unordered_map<uint64_t, Question*> waiting_;  // without those that are answered
  std::map<NodeId, base::Backoff> silent_;           // nodes that left queries unanswered
  Counts counts_;
};

}  // namespace cluster
