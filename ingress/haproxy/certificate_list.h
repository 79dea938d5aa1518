#pragma once

// Which certificate HAProxy shows for which host: its crt-list, and the files that this names.
// Blocks: for base::offload.

#include <map>
#include <string>
#include <vector>

#include "ingress/routing/balance_plan.h"
#include "ingress/tls/certificates.h"
#include "ingress/tls/cluster_certificates.h"

namespace ingress {

// The cluster's own authority, which signs for hosts that have no other certificate.
struct Authority {
  std::string cluster;           // its id
  std::string certificate, key;  // PEM
};

struct CertificateSources {
  std::string directory;                            // those of this host
  std::map<std::string, SharedCertificate> shared;  // those of the cluster, by id
  Authority authority;
};

// The hosts that a route serves by TLS, also as "*.example.com".
std::vector<std::string> certifiedHosts(const Route& route);

// Those of the host and of the cluster, for which files are kept below `directory`. `before`: as
// for readCertificates().
Certificates collectCertificates(const CertificateSources& sources, const std::string& directory,
                                 const Certificates& before);

// One line of the list. The file's name depends on its content, on `host` and on the earlier lines
// for the same names. Appending the new lines and deleting the old ones therefore turns one list
// into another with the same precedence.
struct ListedCertificate {
  std::string file;
  std::string host;  // the only name for which it is served; empty: all of its names
  bool operator==(const ListedCertificate&) const = default;
};
using CertificateList = std::vector<ListedCertificate>;

// Returns the list, whose first line is the default, and writes its files below `directory`. The
// cluster's CA signs what is missing. Adds to `problems` the certificates that do not exist.
CertificateList certificateList(const BalancePlan& plan, const Certificates& certificates,
                                const Authority& authority, const std::string& directory,
                                std::vector<std::string>& problems);

}  // namespace ingress
