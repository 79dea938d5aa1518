#pragma once

// The error that a client of the API receives: an HTTP status code and a message. Any folder may
// throw it, and the connection sends it in Docker's error format. base/status.h is the same as a
// return value, for failures that the caller plans for.

#include <cstdint>
#include <stdexcept>
#include <string>

namespace base {

class ApiError : public std::runtime_error {
 public:
  ApiError(int status, const std::string& message) : std::runtime_error(message), status_(status) {}
  int status() const { return status_; }

 private:
  int status_;
};

// A route of a module sends `seconds` as Retry-After.
class TooManyRequests : public ApiError {
 public:
  TooManyRequests(const std::string& message, int64_t wait)
      : ApiError(429, message), seconds(wait) {}
  int64_t seconds;
};

}  // namespace base
