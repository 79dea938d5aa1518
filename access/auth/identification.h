#pragma once

// Turns what a client shows into a credential. Whether the credential is still valid, and what it
// allows, is for access/auth/model/decision.h.

#include <sys/types.h>

#include <string_view>

#include "access/auth/site.h"
#include "base/http.h"
#include "base/tls.h"

namespace auth {

// `peer` has completed the handshake of a tcp:// listener.
Credential certificateCredential(const Site& site, const base::TlsPeer& peer);

// For a request on web_listen. `session` is the value of Drover-Session. Returns Kind::none
// without a known token or an intact session.
Credential webCredential(const Site& site, const base::Head& request, std::string_view session);

// Looks up the account and its groups. This blocks, because the system may ask a directory server.
// An account without a name goes by its number.
Credential unixCredential(uid_t uid);

}  // namespace auth
