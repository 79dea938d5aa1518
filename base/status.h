#pragma once

// Whether something that fails as a matter of course was done: an outcome that the caller plans
// for. What nobody plans for is thrown instead.
//
//   base::Status stopped = co_await stop(id);
//   if (!stopped.ok()) co_return stopped;
//
//   base::Result<std::string> made = co_await make(request);
//   if (!made.ok()) co_return made.status();
//   use(made.value());

#include <optional>
#include <string>
#include <utility>

#include "base/api_error.h"
#include "base/task.h"

namespace base {

// Success, or a failure with an HTTP status code and a message that can be understood alone.
class [[nodiscard]] Status {
 public:
  Status() = default;
  // A failure; `code` is not 0.
  Status(int code, std::string why) : code_(code), why_(std::move(why)) {}
  // A failure whose code does not matter. `why` may be empty if the cause is unknown.
  static Status failed(std::string why) { return {500, std::move(why)}; }

  bool ok() const { return code_ == 0; }
  int code() const { return code_; }
  // Empty on success.
  const std::string& why() const { return why_; }
  void throwIfFailed() const {
    if (!ok()) throw ApiError(code_, why_);
  }
  bool operator==(const Status&) const = default;

 private:
  int code_ = 0;
  std::string why_;
};

// Runs `task`, and returns the ApiError that it throws as a value.
inline Task<Status> statusOf(Task<> task) {
  try {
    co_await task;
  } catch (const ApiError& error) {
    co_return Status(error.status(), error.what());
  }
  co_return Status();
}

// What was asked for, or why it is not to be had.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::in_place, std::move(value)) {}
  // `status` is not ok().
  Result(Status status) : status_(std::move(status)) {}

  bool ok() const { return value_.has_value(); }
  // All of these are valid as long as the result; the value only if it is ok().
  const Status& status() const { return status_; }
  const std::string& why() const { return status_.why(); }
  T& value() { return *value_; }
  const T& value() const { return *value_; }

 private:
  std::optional<T> value_;
  Status status_;
};

}  // namespace base
