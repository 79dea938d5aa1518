#pragma once

// The control loop of every capability. It calls its owner's reconcile function shortly after a
// change, and at a slow resync interval in case a change was missed. Two passes never overlap, and
// changes that arrive together lead to one pass.
//
// A pass compares the whole state, and requests a wake-up for each deadline that it finds. The
// start of a pass cancels earlier requests.

#include <functional>
#include <type_traits>
#include <utility>

#include "base/backoff.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/metrics.h"
#include "base/task.h"
#include "cluster/catalog/leadership.h"
#include "cluster/catalog/record_feed.h"
#include "cluster/nodes.h"

namespace catalog {

// What every controller needs. A class's dependencies derive from it. The loop is the clock.
struct Runtime {
  base::Loop& loop;
  base::Log& log;
  base::MetricRegistry& metrics;
  const cluster::Nodes& nodes;
  RecordFeed& feed;
  Leadership& leadership;
};

enum class RunsOn {
  demand,         // only after a wake-up, in a cluster or not
  everyHost,      // also once after the node leaves its cluster, to clean up
  everyNode,      // while the node is in a cluster
  leader,         // while Leadership::isLeader()
  serviceLeader,  // while Leadership::isServiceLeader()
};

// Declare it after the members that its passes and tasks use, so that it is destroyed first.
class Controller {
 public:
  struct Options {
    const char* name;  // for the log and the label of the metrics
    RunsOn runsOn = RunsOn::everyNode;
    base::milliseconds delay{0};  // from wake() to the pass
    base::milliseconds resync{30'000};
    base::milliseconds grace{0};  // before the first pass; a former leader may still be working
    bool wakesOnNodes = true;     // see Leadership::onChange()
  };

  // `reconcile` returns void or base::Task<>. If it throws, the error is logged and the pass is
  // retried. `reset` is called when `runsOn` stops being true.
  template <class Reconcile>
  Controller(const Runtime& runtime, Options options, Reconcile reconcile,
             std::function<void()> reset = nullptr)
      : runtime_(runtime), options_(options), reset_(std::move(reset)) {
    if constexpr (std::is_void_v<decltype(reconcile())>) {
      reconcile_ = std::move(reconcile);
    } else {
      reconcileAsync_ = std::move(reconcile);
    }
    subscribe();
  }

  // Reports a change.
  void wake();
  // Requests a pass at that time or earlier.
  void wakeAt(base::Time time);
  void wakeAfter(base::milliseconds delay) { wakeAt(runtime_.loop.now() + delay); }
  // Waits until a pass has covered every wake() so far, or the controller has stopped.
  base::Task<> settled();

  // Runs a task beside the passes. It is cancelled when the node leaves its cluster, except with
  // RunsOn::demand and RunsOn::everyHost. A change of the leader lets it finish.
  void spawn(base::Task<> task) { tasks_.spawn(std::move(task)); }
  bool hasTasks() const { return !tasks_.empty(); }
  void cancelTasks() { tasks_.cancelAll(); }

 private:
  void subscribe();
  bool updateRole();
  void startPass();
  base::Task<> runPass();
  void reportError(const std::exception_ptr& error);

  Runtime runtime_;
  const Options options_;
  std::function<void()> reconcile_, reset_;
  std::function<base::Task<>()> reconcileAsync_;
  bool isMember_ = false, isActive_ = false, isRunning_ = false;
  base::Time notBefore_, nextPass_ = base::Time::max();
  uint64_t changes_ = 0, reconciled_ = 0;  // calls of wake(), and how many of them are covered
  uint64_t passes_ = 0, errors_ = 0;
  double seconds_ = 0;
  base::Backoff backoff_{std::chrono::seconds(1), std::chrono::seconds(30)};
  base::Event passEnded_;
  base::Timer timer_{runtime_.loop};
  base::Scope pass_{[this](const std::exception_ptr& error) { reportError(error); }};
  base::Scope tasks_{[this](const std::exception_ptr& error) { reportError(error); }};
};

}  // namespace catalog
