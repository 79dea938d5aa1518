#include "base/keyed_lock.h"

#include <algorithm>

namespace base {

void KeyedLock::Guard::release() {
  if (names_.empty()) return;
  for (const std::string& each : std::exchange(names_, {})) locks_->held_.erase(each);
  locks_->released_.fire();
}

Task<KeyedLock::Guard> KeyedLock::acquire(std::string kind, std::vector<std::string> ids) {
  for (std::string& each : ids) each.insert(0, kind + "/");
  auto isTaken = [this](const std::string& each) { return held_.contains(each); };
  while (std::ranges::any_of(ids, isTaken)) {
    co_await released_.wait();
    co_await loop_.nextTurn();
  }
  held_.insert(ids.begin(), ids.end());
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.Move): the analyzer evaluates this operand twice
  co_return Guard(*this, std::move(ids));
}

Task<> KeyedLock::acquireInto(Guard& guard, std::string kind, std::vector<std::string> ids) {
  guard = co_await acquire(std::move(kind), std::move(ids));
}

}  // namespace base
