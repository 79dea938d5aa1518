#pragma once

// Hears that something has changed in this host's kernel, whoever changed it: ourselves, too.

#include <string_view>

#include "base/fd.h"

namespace overlay {

enum class NoticesAbout {
  devices,
  addresses,
  ruleTables,     // of nftables: those that came or went. Engines change rules all the time.
  hostFirewalls,  // the chains and rules of nftables that are neither ours nor the engine's
};

// A socket that is readable when there are notices; none if the kernel does not let us have them.
base::Fd openNotices(NoticesAbout about);
// Takes all that have come. False if none of them is about that.
bool takeNotices(int socket, NoticesAbout about);

// Whether netlink's `messages` tell of tables of nftables that came or went. Pure.
bool tellOfTables(std::string_view messages);
// The same for NoticesAbout::hostFirewalls.
bool tellOfHostFirewalls(std::string_view messages);

}  // namespace overlay
