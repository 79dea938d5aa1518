#pragma once

// Keeps a queue of events for each hook, and delivers them in order. A delivery that fails is tried
// again at growing pauses, in which the other hooks go on; when too many wait the oldest are
// dropped.

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/status.h"
#include "base/task.h"
#include "workloads/hooks/delivery.h"
#include "workloads/hooks/event.h"
#include "workloads/hooks/hook.h"

namespace hooks {

class Runner {
 public:
  // The loop and the log must outlive it.
  Runner(base::Loop& loop, base::Log& log, std::vector<Hook> hooks);
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // Replaces the hooks that follow those of the constructor. An unchanged hook keeps its queue.
  void setClusterHooks(const std::vector<Hook>& hooks);

  // To the hooks that hear of it.
  void tell(const Event& event);
  // Sends the events again to the hooks that expect that; see alertmanager.h. A hook is skipped
  // while its previous repetition still waits.
  void repeat(const std::vector<Event>& events);
  // To all hooks, now and once, whatever waits. A failure names each hook that failed. With a
  // `name`, only the hooks of that name get it.
  base::Task<base::Status> test(Event event, std::string name = {});
  bool has(const std::string& name) const {
    return std::ranges::count(hooks_, name, &Hook::name) > 0;
  }
  bool isOn() const { return !hooks_.empty(); }
  // Returns by name a warning for each hook that has missed an event, until a delivery or a test
  // succeeds.
  std::map<std::string, std::string> warnings() const;
  // Calls `listener` whenever the warnings may have changed.
  void onResult(std::function<void()> listener) { onResult_ = std::move(listener); }

 private:
  struct Queue {
    Queue(base::Loop& loop, const Hook& of, size_t number);
    const Hook hook;
    const std::string name;  // the hook's, or its number in the list
    std::deque<Notification> waiting;
    int failures = 0;  // of the first one
    bool isPaused = false;
    std::string missedEvent;  // the name of the last event that was dropped, or has to wait long
    base::Timer pause;
  };
  // Shared with the deliveries in progress, during which a hook may be removed.
  using Queues = std::vector<std::shared_ptr<Queue>>;

  void enqueue(Queue& queue, Notification notification);
  void wake();
  base::Task<> deliverAll();
  base::Task<> deliverFirst(Queue& queue);
  base::Task<Outcome> attempt(const Hook& hook, const Notification& notification);

  base::Loop& loop_;
  base::Log& log_;
  std::vector<Hook> hooks_;
  const size_t ownHooks_;  // how many of them come from this host's settings
  Queues queues_;          // one for each hook
  bool isBusy_ = false;
  std::function<void()> onResult_ = [] {};
  base::Scope tasks_;
};

}  // namespace hooks
