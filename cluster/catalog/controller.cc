#include "cluster/catalog/controller.h"

#include <algorithm>

#include "base/fault.h"

namespace catalog {

void Controller::subscribe() {
  const base::MetricRegistry::Labels labels{{"controller", options_.name}};
  base::MetricRegistry& metrics = runtime_.metrics;
  metrics.counter(
      "drover_controller_passes_total", "Reconcile passes, by controller.",
      [this] { return static_cast<double>(passes_); }, labels);
  metrics.counter(
      "drover_controller_seconds_total", "Duration of reconcile passes, by controller.",
      [this] { return seconds_; }, labels);
  metrics.counter(
      "drover_controller_errors_total", "Passes and tasks that failed, by controller.",
      [this] { return static_cast<double>(errors_); }, labels);

  isActive_ = options_.runsOn <= RunsOn::everyHost;
  if (options_.runsOn == RunsOn::demand) return;
  auto setMember = [this](bool isMember) {
    isMember_ = isMember;
    if (!isMember && options_.runsOn != RunsOn::everyHost) cancelTasks();
    updateRole();
    wake();
  };
  runtime_.feed.onMembership({[setMember](const cluster::Endpoint&) { setMember(true); },
                              [setMember] { setMember(false); }});
  runtime_.leadership.onChange([this] {
    if (updateRole() && isMember_ && options_.wakesOnNodes) wake();
  });
}

// Starts or stops the controller, and returns whether it is active.
bool Controller::updateRole() {
  bool isActive = options_.runsOn <= RunsOn::everyHost || isMember_;
  if (options_.runsOn == RunsOn::leader) isActive = isActive && runtime_.leadership.isLeader();
  if (options_.runsOn == RunsOn::serviceLeader)
    isActive = isActive && runtime_.leadership.isServiceLeader();
  if (std::exchange(isActive_, isActive) == isActive) return isActive;
  if (isActive) {
    notBefore_ = runtime_.loop.now() + options_.grace;
    wake();
    return true;
  }
  timer_.stop();
  nextPass_ = base::Time::max();
  if (reset_) reset_();
  passEnded_.fire();
  return false;
}

void Controller::wake() {
  changes_++;
  wakeAfter(options_.delay);
}

void Controller::wakeAt(base::Time time) {
  time = std::max({time, notBefore_, runtime_.loop.now()});
  if (!isActive_ || time >= nextPass_) return;
  nextPass_ = time;
  timer_.start(time - runtime_.loop.now(), [this] { startPass(); });
}

base::Task<> Controller::settled() {
  for (const uint64_t wanted = changes_; isActive_ && reconciled_ < wanted;)
    co_await passEnded_.wait();
}

// A pass that becomes due while another one runs is started by the end of that one.
void Controller::startPass() {
  if (!isRunning_ && updateRole()) pass_.spawn(runPass());
}

base::Task<> Controller::runPass() {
  isRunning_ = true;
  nextPass_ = base::Time::max();
  const uint64_t covered = changes_, began = runtime_.loop.readClock();
  try {
    if (reconcile_) reconcile_();
    if (reconcileAsync_) co_await reconcileAsync_();
    backoff_.reset();
  } catch (...) {
    reportError(std::current_exception());
    if (options_.runsOn != RunsOn::demand) wakeAfter(backoff_.fail(runtime_.loop.now()));
  }
  passes_++;
  seconds_ += static_cast<double>(runtime_.loop.readClock() - began) / 1e9;
  isRunning_ = false;
  reconciled_ = covered;
  const base::Time requested = std::exchange(nextPass_, base::Time::max());
  wakeAt(isMember_ ? std::min(requested, runtime_.loop.now() + options_.resync) : requested);
  passEnded_.fire();
}

void Controller::reportError(const std::exception_ptr& error) {
  errors_++;
  base::tellFaults(runtime_.log, options_.name)(error);
}

}  // namespace catalog
