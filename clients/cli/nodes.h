#pragma once

// What the node commands share: the cluster's nodes, and the options that describe an installation.

#include <string>
#include <vector>

#include "clients/api/nodes.h"
#include "clients/cli/output.h"
#include "clients/cli/ssh_host.h"

namespace cli {

// The node label in which `node init` and `node add` store the ssh destination.
inline constexpr const char* sshLabel = "drover.ssh";

struct NodeEntry {
  std::string id, name, address;
  std::string destination;  // for ssh
  bool isReady = false;
};
// `user` is the ssh user for nodes that have no stored destination; it may be empty.
std::vector<NodeEntry> listNodes(Client& client, const std::string& user = {});
// By name or ID. Throws if there is none.
NodeEntry nodeNamed(const std::vector<NodeEntry>& nodes, const std::string& name);

inline constexpr Option packageOption{"--package", "PATH|URL",
                                      "A package, archive or image of drover, or the directory of "
                                      "a release, which has one for each host"};
inline constexpr Option containerOption{"--container", "",
                                        "Run droverd as a container; --package names its image"};
inline constexpr Option checksumOption{
    "--sha256", "HEX", "Its checksum (default: the one in FILE.sha256 or URL.sha256)"};
inline constexpr Option versionOption{
    "--version", "VERSION",
    "Download this version instead (default for a new host: the plugin's own)"};
inline constexpr Option sshUserOption{
    "--user", "USER", "The ssh user for nodes that were not installed with this command"};
// Returns the options above and those that installerArguments() reads, followed by `more`.
std::vector<Option> installOptions(std::initializer_list<Option> more = {});

Package packageOf(const Context& context);
// Returns --advertise, --set, --open-ports, --container and --no-docker for the installer.
Words installerArguments(const Context& context);

// Creates a limited join token.
api::IssuedJoinToken createJoinToken(Client& client, const std::string& validFor, uint64_t uses,
                                     const Words& labels);
// Returns --join for the first few nodes that the token names.
Words joinArguments(const api::IssuedJoinToken& token);

// Commands in files of their own.
int removeNode(Context& context);
int upgradeNodes(Context& context);

}  // namespace cli
