#pragma once

// OCSP responses (RFC 6960) for HAProxy to staple to certificates (RFC 6066, section 8). They are
// files, so they outlast droverd. Blocks: for base::offload.

#include <string>
#include <vector>

#include "ingress/tls/certificates.h"

namespace ingress {

// Where the response for a certificate is kept: PATH.ocsp, beside a link PATH to its file, which
// is how HAProxy finds it.
std::string stapledPath(const Certificate& certificate, const std::string& directory);

// Fetches a response for each certificate that names a responder and has none, or one that is half
// over; up to five seconds each. Removes those that are over or of no certificate. Gives what went
// wrong.
std::vector<std::string> refreshStaples(const std::vector<Certificate>& certificates,
                                        const std::string& directory);

}  // namespace ingress
