#pragma once

// What the commands of pools and zones share: the choice of a provider, and the list of providers.

#include "clients/api/providers.h"
#include "clients/cli/output.h"

namespace cli {

inline constexpr Option providerOption{"--provider", "NAME", "The provider"};
inline constexpr Option providerOptOption{"--opt", "KEY=VALUE", "An option of the provider", true};
inline constexpr Option providerOptRemoveOption{"--opt-rm", "KEY", "Remove an option", true};
inline constexpr Option providerSecretOption{"--secret", "NAME",
                                             "The secret with the provider's credentials"};

// Returns the changes of an option with KEY=VALUE and of one that removes keys.
api::MapChanges mapChanges(const Context& context, const char* adds, const char* removes);
api::ProviderAccountChange providerOptions(const Context& context);

// Lists the providers of a kind, "pool" or "zone", or describes the one that the operand names.
int showProviders(Context& context, const std::string& kind);

}  // namespace cli
