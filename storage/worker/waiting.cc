#include "storage/worker/waiting.h"

#include <exception>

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

}  // namespace storage
