#pragma once

// Finds the providers that this node has, and runs them without privileges.

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/api_error.h"
#include "base/loop.h"
#include "base/task.h"
#include "operations/providers/protocol.h"

namespace providers {

// A call that failed. The message names the provider and holds no credentials.
class ProviderError : public base::ApiError {
 public:
  explicit ProviderError(const std::string& message, bool throttled = false)
      : ApiError(502, message), isThrottled(throttled) {}
  bool isThrottled;  // the service has asked for a pause
};

struct Call {
  Account account;
  std::string verb;
  std::string members = "{}";  // a JSON object, whose members are added to the request
  base::milliseconds timeout{60'000};
  std::vector<std::string> hidden = {};  // secrets in `members`, such as a join token
  // Called with the content of the provider's file `state` when that changes, and once more when
  // the provider has ended, even if it failed.
  std::function<void(const std::string& state)> onState = nullptr;
};

class Programs {
 public:
  struct Deps {
    base::Loop& loop;                      // must outlive it
    std::vector<std::string> directories;  // the first that has a provider wins
    std::function<std::string()> clusterId;
    // Returns the content of a secret, or nothing if there is no such secret.
    std::function<std::optional<std::string>(const std::string& name)> secret;
  };
  explicit Programs(Deps deps) : deps_(std::move(deps)) {}

  // Returns the provider's response, a JSON object. Throws ProviderError. Cancelling the task kills
  // the provider.
  base::Task<rapidjson::Document> run(Call call);

  // Returns the content of the account's secret, or an empty string if it names none. Throws
  // ProviderError if the secret does not exist.
  std::string secretOf(const Account& account) const;

  // Adds a provider that is part of droverd, and which its owner runs.
  void addBuiltIn(Description description) { builtIn_.push_back(std::move(description)); }

  // Throws base::ApiError with status 400 unless the provider exists on this node, is of the kind,
  // and takes the options and the secret.
  base::Task<> check(std::string kind, Account account);

  // Returns the providers of a kind. One that does not describe itself has only
  // Name and Error.
  base::Task<std::vector<api::Provider>> list(std::string kind);

 private:
  std::map<std::string, std::string> paths() const;  // by name
  base::Task<Description> describe(std::string name);
  std::string requestOf(const Call& call, const std::string& secret) const;

  Deps deps_;
  std::vector<Description> builtIn_;
};

// Returns the directory of the providers that were built or installed with this droverd.
std::string shippedDirectory();

}  // namespace providers
