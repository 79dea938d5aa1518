#pragma once

// What providers of pools and of zones have in common: their descriptions, options and errors.
// Pure. docs/reference/providers.md specifies the protocol.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/command.h"
#include "base/json.h"
#include "clients/api/providers.h"

namespace providers {

using Options = std::map<std::string, std::string>;

// The provider of a pool or a zone, and its configuration.
struct Account {
  std::string provider;
  Options options = {};
  std::string secret = {};  // the name of a secret of the cluster; may be empty
  bool operator==(const Account&) const = default;
};

// Throws base::ApiError with status 400.
void changeAccount(const api::ProviderAccountChange& change, Account& account);
api::ProviderAccount shownAccount(const Account& account);
// For the stored formats of pools and zones.
void writeAccount(base::JsonWriter& json, const Account& account);

// The response to the verb `options`.
struct Description {
  struct Option {
    std::string name, help;
    std::string fallback = {};  // the provider's default
    bool isRequired = false;
  };
  std::string name;
  std::string kind;  // "pool" or "zone"
  std::string help;
  std::vector<Option> options = {};
  bool takesOtherOptions = false;
  std::string secretHelp = {};  // what the secret holds; empty if the provider takes none
  bool needsSecret = false;
};

// Returns nothing if the response is not a description.
std::optional<Description> decodeDescription(std::string name, const rapidjson::Value& response);
api::Provider shownProvider(const Description& description);

// Returns why the provider cannot work with the account, or an empty string.
std::string whyUnusable(const Description& description, const Account& account);

bool isProviderName(std::string_view name);

// EX_TEMPFAIL of sysexits.h.
inline constexpr int throttledStatus = 75;

// Returns one line that says why a provider failed, without any value of `secrets`.
std::string errorOf(const base::CommandResult& result, const std::vector<std::string>& secrets);

}  // namespace providers
