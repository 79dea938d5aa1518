#include "workloads/hooks/runner.h"

#include <algorithm>
#include <format>
#include <utility>

#include "base/backoff.h"
#include "base/fault.h"
#include "base/offload.h"
#include "workloads/hooks/alertmanager.h"

namespace hooks {
namespace {

constexpr size_t maxWaiting = 1'000;
constexpr base::Backoff hookBackoff(std::chrono::seconds(1), std::chrono::seconds(16));
constexpr int maxAttempts = 6;
// The name of a repetition in the log.
constexpr const char* repetitionName = "repeated-alerts";

}  // namespace

Runner::Queue::Queue(base::Loop& loop, const Hook& of, size_t number)
    : hook(of), name(of.name.empty() ? std::to_string(number) : of.name), pause(loop) {}

Runner::Runner(base::Loop& loop, base::Log& log, std::vector<Hook> hooks)
    : loop_(loop),
      log_(log),
      hooks_(std::move(hooks)),
      ownHooks_(hooks_.size()),
      tasks_(base::tellFaults(log, "hooks")) {
  for (const Hook& each : hooks_)
    queues_.push_back(std::make_shared<Queue>(loop, each, queues_.size() + 1));
}

void Runner::setClusterHooks(const std::vector<Hook>& hooks) {
  Queues former(queues_.begin() + static_cast<ptrdiff_t>(ownHooks_), queues_.end());
  hooks_.resize(ownHooks_);
  queues_.resize(ownHooks_);
  for (const Hook& each : hooks) {
    const auto kept = std::ranges::find(former, each, &Queue::hook);
    hooks_.push_back(each);
    queues_.push_back(kept == former.end() ? std::make_shared<Queue>(loop_, each, hooks_.size())
                                           : *kept);
    if (kept != former.end()) former.erase(kept);
  }
  onResult_();
}

void Runner::tell(const Event& event) {
  for (const std::shared_ptr<Queue>& queue : queues_) {
    if (hears(queue->hook, hooks_, event)) enqueue(*queue, {event, bodyFor(queue->hook, event)});
  }
  wake();
}

void Runner::repeat(const std::vector<Event>& events) {
  auto isRepetition = [](const Notification& each) { return each.event.name == repetitionName; };
  for (const std::shared_ptr<Queue>& queue : queues_) {
    if (std::ranges::any_of(queue->waiting, isRepetition)) continue;
    for (std::string& body : repeatedBodies(queue->hook, events))
      enqueue(*queue, {{repetitionName, "", ""}, std::move(body)});
  }
  wake();
}

void Runner::enqueue(Queue& queue, Notification notification) {
  if (queue.waiting.size() == maxWaiting) {
    auto oldest = queue.waiting.begin() + 1;  // the first may be under way
    log_.warn("hook queue is full, event dropped",
              {{"hook", queue.name}, {"event", oldest->event.name}});
    queue.waiting.erase(oldest);
  }
  queue.waiting.push_back(std::move(notification));
}

void Runner::wake() {
  if (!std::exchange(isBusy_, true)) tasks_.spawn(deliverAll());
}

// Hooks take turns: a delivery holds one of the few threads that networks need, too.
base::Task<> Runner::deliverAll() {
  for (bool goesOn = true; std::exchange(goesOn, false);) {
    const Queues turn = queues_;
    for (const std::shared_ptr<Queue>& queue : turn) {
      const bool isRemoved = std::ranges::count(queues_, queue) == 0;
      if (isRemoved || queue->waiting.empty() || queue->isPaused) continue;
      co_await deliverFirst(*queue);
      goesOn = true;
    }
  }
  isBusy_ = false;
}

base::Task<> Runner::deliverFirst(Queue& queue) {
  const Notification first = queue.waiting.front();
  const Outcome outcome = co_await attempt(queue.hook, first);
  const base::Status& told = outcome.status;
  // The delay that the receiver has requested also holds for the next event.
  base::milliseconds pause = outcome.retryAfter;
  if (!told.ok() && ++queue.failures < maxAttempts) {
    pause = std::max(pause, hookBackoff.delayAfter(static_cast<uint64_t>(queue.failures - 1)));
    // The remaining attempts could take hours.
    if (pause > std::chrono::minutes(1)) queue.missedEvent = first.event.name;
  } else {
    if (!told.ok())
      log_.warn("hook failed",
                {{"hook", queue.name}, {"event", first.event.name}, {"reason", told.why()}});
    queue.missedEvent = told.ok() ? "" : first.event.name;
    queue.failures = 0;
    queue.waiting.pop_front();
  }
  onResult_();
  if (pause.count() == 0) co_return;
  queue.isPaused = true;
  queue.pause.start(pause, [this, &queue] {
    queue.isPaused = false;
    wake();
  });
}

base::Task<base::Status> Runner::test(Event event, std::string name) {
  std::string why;
  const Queues all = queues_;
  for (const std::shared_ptr<Queue>& queue : all) {
    if (!name.empty() && queue->hook.name != name) continue;
    const Notification notification{event, bodyFor(queue->hook, event), true};
    const Outcome outcome = co_await attempt(queue->hook, notification);
    const base::Status& told = outcome.status;
    if (told.ok()) {
      queue->missedEvent.clear();
      onResult_();
      continue;
    }
    why += (why.empty() ? "hook " : "; hook ") + queue->name + " failed: " + told.why();
    if (!outcome.response.empty()) why += ": " + outcome.response;
  }
  co_return why.empty() ? base::Status() : base::Status::failed(std::move(why));
}

// Every role can read warnings, so they omit the reason, which can be the output of a program.
std::map<std::string, std::string> Runner::warnings() const {
  std::map<std::string, std::string> all;
  for (const std::shared_ptr<Queue>& queue : queues_) {
    if (queue->missedEvent.empty()) continue;
    const std::string argument = queue->hook.name.empty() ? "" : " " + queue->hook.name;
    all[queue->name] = std::format(
        "notifications to {}{} are failing, and the event {} was not delivered; "
        "\"docker drover notify test{}\" shows the cause",
        argument.empty() ? "hook " : "", queue->name, queue->missedEvent, argument);
  }
  return all;
}

base::Task<Outcome> Runner::attempt(const Hook& hook, const Notification& notification) {
  auto work = [hook, notification] { return deliver(hook, notification); };
  Outcome done = co_await base::offload(loop_, std::move(work));
  co_return done;
}

}  // namespace hooks
