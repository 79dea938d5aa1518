#pragma once

// The settings of a sign-in provider, as an admin writes them and as they are stored. Pure. The
// functions throw ApiError with status 400, and never quote a secret.

#include <chrono>
#include <map>
#include <string>
#include <string_view>

#include "base/json.h"

namespace signin {

// By key. A list of scopes is one value with spaces.
using ProviderSettings = std::map<std::string, std::string>;

// Both return the keys as they were written, including `type`. A file is YAML or JSON.
ProviderSettings readProviderFile(std::string_view text);
ProviderSettings readProviderSettings(const rapidjson::Value& object);

// Checks the settings and adds the defaults. A secret that is omitted is taken from `earlier`.
ProviderSettings completeSettings(std::string_view type, ProviderSettings settings,
                                  const ProviderSettings& earlier);

bool isSecret(std::string_view key);
// Returns whether the IDs of users and groups have the same meaning under both.
bool isSameAuthority(const ProviderSettings& before, const ProviderSettings& after);
// Of an LDAP provider with complete settings.
std::chrono::milliseconds recheckIntervalOf(const ProviderSettings& settings);

}  // namespace signin
