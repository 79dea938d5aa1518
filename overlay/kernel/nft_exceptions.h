#pragma once

// The exceptions (exceptions.h) in the nftables tables that an administrator has written. Pure.

#include <string>
#include <string_view>

#include "overlay/kernel/exceptions.h"

namespace overlay {

struct NftTableName {
  std::string family, name;
  auto operator<=>(const NftTableName&) const = default;
};

// Whether drover or Docker Engine owns the table.
bool isContainerTable(std::string_view name);
// Reads the output of `nft --json list chains`. Returns the tables that filter this host's packets,
// except for those of drover, Docker Engine, firewalld and iptables.
std::set<NftTableName> filteringTables(std::string_view json);
// Reads the output of `nft --json list table`.
FilterTable parseNftTable(std::string_view json);
// Whether the table admits certain addresses to published ports. It then gets no exception for
// other clients, which would defeat that list.
bool listsClients(const FilterTable& table);

// Returns input for `nft -f`, or an empty string if nothing has to change. Without `named`,
// it removes the exceptions. Throws std::runtime_error for a name that nft cannot read.
std::string nftChanges(const NftTableName& name, const FilterTable& table,
                       const std::optional<std::set<std::string>>& named);

// The same for a table of Docker Engine's nftables backend, which has no chain for its users. It
// admits what ingress/ports/port_rules.h admits in DOCKER-USER.
std::string engineTableChanges(const NftTableName& name, const FilterTable& table, bool isWanted);

}  // namespace overlay
