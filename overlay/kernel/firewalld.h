#pragma once

// firewalld, the firewall of Fedora, Red Hat and SUSE. It refuses what comes by an interface that
// is in none of its zones, whatever the rules of others say, so the mesh's interface is put into
// its zone "trusted". What other hosts may reach by it, our own rules tell (firewall.h). The engine
// does the same for its bridges.

#include <set>
#include <string>

namespace overlay {

// Both do nothing where firewalld does not run, by word of `tables` (presentTables()), or if it is
// so already, and throw what firewalld says if it refuses.
void trustMesh(const std::set<std::string>& tables);
void forgetMesh(const std::set<std::string>& tables);

}  // namespace overlay
