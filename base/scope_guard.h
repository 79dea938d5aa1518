#pragma once

#include <functional>
#include <utility>

namespace base {

// Calls a function when it is destroyed: at the end of a scope, after an exception, or when its
// task is cancelled. The function must not throw.
class [[nodiscard]] ScopeGuard {
 public:
  explicit ScopeGuard(std::function<void()> action) : action_(std::move(action)) {}
  ScopeGuard(ScopeGuard&& other) noexcept : action_(std::exchange(other.action_, nullptr)) {}
  ScopeGuard(const ScopeGuard&) = delete;
  ScopeGuard& operator=(const ScopeGuard&) = delete;
  ~ScopeGuard() { now(); }

  // Calls the function now instead.
  void now() {
    if (action_) std::exchange(action_, nullptr)();
  }
  void dismiss() { action_ = nullptr; }

 private:
  std::function<void()> action_;
};

}  // namespace base
