// Whether others would still answer as they did: asked and answered by datagram.

#include "cluster/agent/agent.h"
#include "cluster/agent/running.h"
#include "cluster/envelope.h"

namespace cluster {
namespace {

// Who has not answered by then is asked over HTTP. A node that is busy has time for its turn, and a
// lost datagram costs a tenth of what TCP waits for before it sends anew. To one that is farther
// away a no would cost more than a yes saves: it never answers in time, and so is seldom asked.
constexpr base::milliseconds answerWithin(20);
// In each turn of the loop some tens of datagrams are taken in.
constexpr int lastTurns = 8;
constexpr base::milliseconds datagramTimeout(400);

}  // namespace

void Agent::answerFreshness(Look look) {
  look_ = std::move(look);
}

base::Task<bool> Agent::isStill(NodeId node, std::string target, std::string tag) {
  Time now = loop_.now().time_since_epoch();
  if (!running_ || !questions_.mayAsk(now, node)) co_return false;
  Questions::Question question(questions_, node);
  bool isSent = running_->askFreshness(node, question.number(), target, tag);
  if (!isSent) co_return false;
  base::Timer deadline(loop_);
  deadline.start(answerWithin, [&question] { question.answered().fire(); });
  co_await question.answered().wait();
  co_await loop_.nextTurn();  // out of the automata, since answers come from within
  // Timers come before what has arrived: if it was we who were busy, the answer is there.
  for (int i = 0; i < lastTurns && !question.answer(); i++) co_await loop_.nextTurn();
  question.end(loop_.now().time_since_epoch());
  co_return question.answer().value_or(false);
}

base::Task<bool> Agent::respondsToDatagram(NodeId node) {
  Questions::Question question(questions_, node);
  if (running_) running_->askFreshness(node, question.number(), "/", "");
  base::Timer deadline(loop_);
  deadline.start(datagramTimeout + extraTime() / 4, [&question] { question.answered().fire(); });
  co_await question.answered().wait();
  co_await loop_.nextTurn();  // the response arrives from within the automata
  co_return question.answer().has_value();
}

bool Agent::Running::askFreshness(const NodeId& node, uint64_t number, const std::string& target,
                                  const std::string& tag) {
  const Member* member = membership.find(node);
  // To whom we do not know the session of, a datagram takes longer.
  bool isWell = member && node != self && member->status == Status::alive && seal.sessionOf(node);
  if (!isWell) return false;
  wire::Message message = envelope(self);
  wire::FreshnessQuestion& question = *message.mutable_freshness_question();
  question.set_number(number);
  question.set_target(target);
  question.set_tag(tag);
  if (message.ByteSizeLong() > maxPacket) return false;
  network.datagram({node, member->gossip}, std::move(message));
  return true;
}

void Agent::Running::receiveFreshness(const NodeId& sender, const Endpoint& from,
                                      const wire::Message& message) {
  if (message.has_freshness_answer()) {
    const wire::FreshnessAnswer& answer = message.freshness_answer();
    agent.questions_.take(sender, answer.number(), answer.same());
  } else if (message.has_freshness_question() && agent.look_) {
    const wire::FreshnessQuestion& question = message.freshness_question();
    wire::Message reply = envelope(self);
    wire::FreshnessAnswer& answer = *reply.mutable_freshness_answer();
    answer.set_number(question.number());
    answer.set_same(sharesEnvironment(sender) && agent.look_(question.target(), question.tag()));
    network.datagram({sender, from}, std::move(reply));
  }
}

}  // namespace cluster
