#pragma once

// The Docker contexts that `login` makes. Their descriptions mark them as ours, and hold what a
// later `login` or `logout` needs. All changes go through the Docker CLI.

#include <optional>
#include <string>
#include <vector>

#include "clients/cli/certificate_files.h"

namespace cli {

struct ContextLogin {
  std::string url, user, environment;

  bool operator==(const ContextLogin&) const = default;
};
// Both are pure.
std::string describeLogin(const ContextLogin& login);
std::optional<ContextLogin> parseLoginDescription(std::string_view description);

struct DockerContext {
  std::string name;
  std::optional<ContextLogin> login = {};  // empty if `login` did not make it
  bool isCurrent = false;
};
using DockerContexts = std::vector<DockerContext>;

// Returns the context of an earlier login to the same server and environment, or else the first
// unused name of drover-ENV, drover-ENV-2 and so on. Pure.
std::string contextNameFor(const DockerContexts& all, const ContextLogin& login);

// These throw std::system_error if the Docker CLI is missing, and std::runtime_error if it fails.
DockerContexts listDockerContexts(const Endpoint& endpoint);
// Returns the fingerprints of the CAs that a context trusts.
Words authoritiesOfContext(const Endpoint& endpoint, const std::string& name);
// Creates or replaces the context, and returns its name.
std::string storeLoginContext(const Endpoint& endpoint, const ContextLogin& login,
                              const ClientCertificate& certificate);
void removeDockerContext(const Endpoint& endpoint, const std::string& name);

}  // namespace cli
