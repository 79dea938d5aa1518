#include "storage/worker/waiting.h"

#include <algorithm>

namespace storage {

base::Task<> runAll(std::vector<base::Task<>> tasks) {
  std::exception_ptr first;
  base::Scope scope([&first](std::exception_ptr error) {
    if (!first) first = std::move(error);
  });
  for (base::Task<>& each : tasks) scope.spawn(std::move(each));
  while (!scope.empty()) co_await scope.taskEnded().wait();
  if (first) std::rethrow_exception(first);
}

base::Task<std::string> errorOf(base::Task<> task) {
  try {
    co_await task;
  } catch (const std::exception& error) {
    co_return error.what();
  }
  co_return std::string();
}

void Locks::Guard::release() {
  if (names_.empty()) return;
  for (const std::string& each : std::exchange(names_, {})) locks_->held_.erase(each);
  locks_->released_.fire();
}

base::Task<Locks::Guard> Locks::acquire(std::string kind, std::vector<std::string> ids) {
  for (std::string& each : ids) each.insert(0, kind + "/");
  auto isTaken = [this](const std::string& each) { return held_.contains(each); };
  while (std::ranges::any_of(ids, isTaken)) co_await nextSignal(loop_, released_);
  held_.insert(ids.begin(), ids.end());
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.Move): the analyzer evaluates this operand twice
  co_return Guard(*this, std::move(ids));
}

base::Task<> Locks::acquireInto(Guard& guard, std::string kind, std::vector<std::string> ids) {
  guard = co_await acquire(std::move(kind), std::move(ids));
}

}  // namespace storage
