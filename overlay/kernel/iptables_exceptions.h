#pragma once

// The exceptions (exceptions.h) in the filter table of iptables, which ufw uses too. Pure.

#include <string>
#include <string_view>

#include "overlay/kernel/exceptions.h"

namespace overlay {

// Reads the output of `iptables -S`.
FilterTable parseIptables(std::string_view listed);
// Whether Docker Engine has its rules in that table.
bool hasEngineRules(const FilterTable& table);

// Returns input for `iptables-restore --noflush`, or an empty string if nothing has to change.
// Without `named`, it removes the exceptions.
std::string iptablesChanges(const FilterTable& table, int bits,
                            const std::optional<std::set<std::string>>& named);

}  // namespace overlay
