#include "cluster/transport/questions.h"

namespace cluster {
namespace {

constexpr base::Backoff silenceBackoff(Time(1'000), Time(60'000));

}  // namespace

Questions::Question::Question(Questions& all, const NodeId& to) : all_(all), to_(to) {
  do {
    number_ = all.random_();
  } while (!all.waiting_.try_emplace(number_, this).second);
}

Questions::Question::~Question() {
  if (!answer_) all_.waiting_.erase(number_);
}

void Questions::Question::end(Time now) {
  if (answer_) {
    (*answer_ ? all_.counts_.yes : all_.counts_.no)++;
    return;
  }
  all_.counts_.unanswered++;
  base::Backoff& silence = all_.silent_.try_emplace(to_, silenceBackoff).first->second;
  // Of several that went unanswered at once, one counts.
  if (base::Time(now) >= silence.retryAt()) silence.fail(base::Time(now));
}

bool Questions::mayAsk(Time now, const NodeId& node) const {
  auto found = silent_.find(node);
  return found == silent_.end() || base::Time(now) >= found->second.retryAt();
}

bool Questions::take(const NodeId& sender, uint64_t number, bool answer) {
  auto found = waiting_.find(number);
  if (found == waiting_.end() || found->second->to_ != sender) return false;
  Question& question = *found->second;
  waiting_.erase(found);
  silent_.erase(sender);
  question.answer_ = answer;
  question.answered_.fire();  // last: whoever waits may destroy it
  return true;
}

}  // namespace cluster
