#pragma once

// What the commands of pools and zones share: the choice of a provider, and the list of providers.

#include "clients/cli/output.h"

namespace cli {

inline constexpr Option providerOption{"--provider", "NAME", "The provider"};
inline constexpr Option providerOptOption{"--opt", "KEY=VALUE", "An option of the provider", true};
inline constexpr Option providerOptRemoveOption{"--opt-rm", "KEY", "Remove an option", true};
inline constexpr Option providerSecretOption{"--secret", "NAME",
                                             "The secret with the provider's credentials"};

// Writes the members Provider, Options and Secret for those of these options that were given.
void writeProviderOptions(const Context& context, base::JsonWriter& json);

// Lists the providers of a kind, "pool" or "zone", or describes the one that the operand names.
int showProviders(Context& context, const std::string& kind);

}  // namespace cli
