#pragma once

// Disconnects hosts, which are addresses on loopback, by interposing connect() and sendto(). Unlike
// test/faults/links.h it needs no root. Connections fail at once instead of timing out.
// It also keeps the timers of TCP from deciding the order of events.

#include <string>

namespace storage_faults {

// Names the host whose code runs from now on.
void actAs(const std::string& address);

// Disconnecting a host also ends its connections to the others.
void setConnected(const std::string& address, bool isConnected);

}  // namespace storage_faults
