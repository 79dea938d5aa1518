#pragma once

// Ways for the tasks of this folder to wait for each other.

#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"

namespace storage {

// Continues in a turn of its own, so that the waiter may destroy whatever has fired the event.
inline base::Task<> nextSignal(base::Loop& loop, base::Event& event) {
  co_await event.wait();
  co_await loop.nextTurn();
}

// Runs the tasks side by side. After all have ended, it throws the first error.
base::Task<> runAll(std::vector<base::Task<>> tasks);

template <class T>
base::Task<> discardResult(base::Task<T> task) {
  co_await task;
}

// Returns the message of the task's exception, or an empty string.
base::Task<std::string> errorOf(base::Task<> task);

}  // namespace storage
