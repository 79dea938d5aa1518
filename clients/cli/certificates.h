#pragma once

// A client's key and certificate request, and the checks of the certificates that it meets.
// Certificates are PEM texts. Functions throw std::runtime_error for a text that is not one.

#include <string>

#include "clients/cli/invocation.h"

namespace cli {

struct KeyRequest {
  std::string key;      // ECDSA P-256; it never leaves this machine
  std::string request;  // a CSR for the key
};
KeyRequest makeKeyRequest();

// Returns 256 random bits in hexadecimal.
std::string randomSecret();

// Returns the SHA-256 digest of each certificate in the text, in lower case hexadecimal.
Words fingerprintsOf(const std::string& certificates);
// Returns whether the text starts with a user's certificate. Does not throw.
bool isUserCertificate(const std::string& text);
// Returns the ID that revokes a client's certificate: the serial number of a user's certificate,
// or the fingerprint of an admin certificate.
std::string credentialIdOf(const std::string& certificate);

// In the following, `chain` is what a server has sent, with its own certificate first.

// Returns whether the server's certificate has this fingerprint, or is a node's and is signed by
// the CA with this fingerprint. The cluster's CA also signs for users and for the load balancer.
bool matchesFingerprint(const std::string& chain, const std::string& fingerprint);
// Returns why the system's CAs do not vouch for the server as `host`, or an empty string.
std::string whyUnknownToSystem(const std::string& chain, const std::string& host);
// Returns the fingerprint for a user to confirm: the cluster's CA for a node, and otherwise the
// server's certificate. Throws if a cluster has issued that certificate to anything but a node.
std::string fingerprintToConfirm(const std::string& chain);

}  // namespace cli
