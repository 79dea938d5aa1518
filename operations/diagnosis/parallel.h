#pragma once

#include <exception>

#include "base/task.h"

namespace diagnosis {

// Runs tasks side by side. Unlike a plain Scope, it passes a task's exception on to the waiter.
struct Parallel {
  base::Task<> wait() {
    while (!scope.empty()) co_await scope.taskEnded().wait();
    if (fault) std::rethrow_exception(fault);
  }
  std::exception_ptr fault;
  base::Scope scope{[this](std::exception_ptr thrown) { fault = std::move(thrown); }};
};

}  // namespace diagnosis
