#pragma once

// Runs drover-signin in a sandbox. access/verifier/README.md has its operations.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/auth/model/objects.h"
#include "access/signin/run_queue.h"
#include "base/api_error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/loop.h"

namespace signin {

// A provider cannot be reached or is misconfigured. `cause` is only for admins.
class ProviderError : public base::ApiError {
 public:
  ProviderError(const std::string& provider, std::string why);
  std::string cause;
};

struct Call {
  std::string operation;
  std::string client;  // its address
  std::map<std::string, std::string> arguments = {};
  std::optional<auth::Provider> provider = {};
  std::vector<std::string> ids = {};
};

class Program {
 public:
  // Both must outlive it.
  Program(base::Loop& loop, base::Log& log) : loop_(loop), log_(log) {}

  // Returns the response, which may be a refusal. Throws TooManyAttempts, ProviderError or
  // ApiError.
  base::Task<rapidjson::Document> run(Call call);

 private:
  base::Loop& loop_;
  base::Log& log_;
  RunQueue queue_;
};

}  // namespace signin
