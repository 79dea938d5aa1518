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

// The text of the list; another one whenever HAProxy has to read it again. Has the authority sign
// what is missing, into files below `directory`. Adds to `problems` what routes ask for in vain.
std::string certificateList(const BalancePlan& plan, const Certificates& certificates,
                            const Authority& authority, const std::string& directory,
                            std::vector<std::string>& problems);

}  // namespace ingress
