#pragma once

// Exit statuses of `docker drover`, and the errors that select one.

#include <stdexcept>

namespace cli {

inline constexpr int exitSuccess = 0, exitFailure = 1, exitUsage = 2, exitPartial = 3;

// The command line is wrong. Any other exception ends in exitFailure.
struct UsageError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// The server responded with an error status.
struct ApiError : std::runtime_error {
  ApiError(int status, const std::string& message) : std::runtime_error(message), status(status) {}
  int status;
};

}  // namespace cli
