#pragma once

// A certificate from the cluster, and the files that DOCKER_CERT_PATH expects.

#include <string>

#include "clients/api/signin.h"
#include "clients/cli/output.h"

namespace cli {

inline constexpr size_t maxCertificateFile = 1024 * 1024;  // bytes

struct ClientCertificate {
  std::string environment;
  std::string host;  // tcp://HOST:PORT
  std::string authority, certificate, key;
};
// Reads a response's certificate. Throws if the name or the address is not safe to use.
ClientCertificate clientCertificateOf(const api::ClientCertificate& issued, const std::string& key);

// Creates the directory for its owner alone. Throws if it cannot be written, or if it has files of
// the same names that do not belong to a user's certificate.
void prepareCertificateDirectory(const std::string& directory);
// Writes ca.pem, cert.pem and key.pem, and prints the shell command that selects them.
void writeCertificateFiles(Context& context, const std::string& directory,
                           const ClientCertificate& certificate);

}  // namespace cli
