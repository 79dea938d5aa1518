#pragma once

// The server that a Git URL names, and the addresses at which a non-admin's server may be. Pure.

#include <string>
#include <string_view>

namespace apps {

struct GitHost {
  std::string name;  // or an address, without brackets
  std::string port;

  bool operator==(const GitHost&) const = default;
};

// `url` has passed readGitRemote().
GitHost gitHostOf(const std::string& url);

// Returns whether a numeric address is one that only the host itself can reach: a loopback,
// link-local or unspecified address, or that of a cloud's metadata service.
bool isHostOnlyAddress(const std::string& address);

}  // namespace apps
