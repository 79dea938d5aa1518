#pragma once

// Certificates from an ACME server (RFC 8555), ordered by the program dehydrated. The server asks
// any node by HTTP whether the host is ours (section 8.3). The answer is made of its question and
// of the thumbprint of the account's key, so a node that knows that can answer whatever is asked.
// Or it looks into the DNS (section 8.4), where a program of the user's puts the answer. Or it asks
// by TLS for a certificate that is made for the occasion (RFC 8737), which all nodes have to show.

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace ingress {

struct AcmeServer {
  std::string url;           // of its directory; or one of dehydrated's names, as "letsencrypt"
  std::string email;         // to whom it writes; may be empty
  std::string dnsHook = {};  // that program, a hook of dehydrated's; empty: it asks the nodes
  bool asksByTls = false;    // and not by HTTP
  // External account binding (RFC 8555, section 7.3.4): the key's ID, and the file with the key.
  std::string bindingId = {}, bindingKeyFile = {};
  bool usesZone = false;  // DNS-01 through a zone of the cluster, instead of all these
  // "http-01", "tls-alpn-01" or "dns-01".
  const char* challenge() const {
    return usesZone || !dnsHook.empty() ? "dns-01" : (asksByTls ? "tls-alpn-01" : "http-01");
  }
};

// Returns the URL of the server's directory, also for one of dehydrated's names.
std::string directoryUrl(const AcmeServer& server);

// Without padding (RFC 7515, section 2).
std::string base64Url(std::string_view bytes);

// PEM, RSA. Throws std::runtime_error.
std::string makeAccountKey();
// Of a key in PEM (RFC 7638); empty for what is none of RSA.
std::string thumbprintOf(const std::string& key);

struct OrderOutcome {
  std::string pem;  // the chain and its key; empty: the order failed
  std::string fault = {};
  std::optional<std::chrono::seconds> retryAfter = {};  // if the server said when to try again
  bool isUnreachable = false;  // the server has not seen the order, so no rate limit counts it
};
// Orders a certificate for the host, or for "*.example.com". Blocks; each attempt takes up to three
// minutes. `directory`: for files.
OrderOutcome orderCertificate(const AcmeServer& server, const std::string& accountKey,
                              const std::string& host, const std::string& directory);

// While that runs with TLS-ALPN-01: the certificate and key that the server is going to ask for,
// PEM; empty as long as there is none. The order goes on when it is told that the nodes show it.
// With `usesZone`, it is the value of the TXT record.
std::string pendingChallenge(const std::string& directory);
void challengeIsShown(const std::string& directory);
// Makes the order fail before the server validates the challenge.
void abandonChallenge(const std::string& directory);

}  // namespace ingress
