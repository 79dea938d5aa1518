#pragma once

// The host's trusted CA certificates. A portable build carries Debian's libraries, which know only
// Debian's location.

#include <unistd.h>

namespace base {

// Returns the PEM file of Debian and Ubuntu, Red Hat and Fedora, SUSE or macOS. Without any, it is
// the first.
inline const char* systemCaFile() {
  constexpr const char* files[] = {"/etc/ssl/certs/ca-certificates.crt",
                                   "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                                   "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"};
  for (const char* each : files) {
    if (::access(each, R_OK) == 0) return each;
  }
  return files[0];
}

}  // namespace base
