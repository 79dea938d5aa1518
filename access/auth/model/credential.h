#pragma once

// What a client has proved about itself. A credential never holds a role. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace auth {

struct Credential {
  enum class Kind {
    none,
    socket,            // access to an administrator's unix socket
    plainTcp,          // a connection to plain-tcp://
    adminCertificate,  // from `droverd client-cert`, or signed by tls_ca
    certificate,       // a user's
    session,           // a browser's
    token,             // a service account's
    unixAccount,       // the peer of a socket with auth=peer
  };

  Kind kind = Kind::none;
  std::string id = {};    // of an admin certificate, its SHA-256 fingerprint
  std::string name = {};  // of the unix account or the admin certificate, or "uid:1000"
  std::string user = {}, epoch = {};
  std::string environment = {};          // the ID of the only one that it is valid for
  int64_t expires = 0;                   // in seconds since 1970; 0 if it does not
  std::vector<std::string> groups = {};  // of a unix account

  bool operator==(const Credential&) const = default;
};

std::string_view nameOf(Credential::Kind kind);

// As JSON, for a session and for a request that is forwarded to another node.
std::string encode(const Credential& credential);
std::optional<Credential> decodeCredential(std::string_view json);

// The alternative name in a user's certificate: drover:USER/ENVIRONMENT/EPOCH.
std::string certificateUri(const Credential& credential);
// Returns a credential without its ID and its expiry, or nothing for any other URI.
std::optional<Credential> parseCertificateUri(std::string_view uri);

}  // namespace auth
