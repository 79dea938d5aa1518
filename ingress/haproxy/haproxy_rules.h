#pragma once

// Rules of routers and steps of middlewares in HAProxy's words. Internal to haproxy_config.h. Pure.

#include <string>

#include "ingress/haproxy/haproxy_writer.h"
#include "labels/routes.h"

namespace ingress::haproxy {

// Has digests of the credentials that a user list has accepted. Verifying a password blocks one of
// HAProxy's threads, and with it the other routes.
inline const std::string loginsTable = "table:logins";
// Counts the wrong passwords for slow hashes, by address, user list and user.
inline const std::string failedLoginsTable = "table:failed-logins";

// Returns the ACL that tests a matcher. The caller applies `isNot`.
std::string aclOf(const labels::Matcher& matcher);

// Returns `text` as one argument of a converter, which has quotes of its own.
std::string converterArgument(std::string_view text);

// Returns the converter that replaces matches of `expression`. `flags` begins with a comma.
std::string regsub(std::string_view expression, std::string_view by, const char* flags = "");

// The lines of a backend that do this. `users`: the name of the userlist, for basic auth.
// Values that the lines read from the route's row are appended to `parameters`.
void write(Writer& out, const labels::Step& step, const std::string& users, Words& parameters);

}  // namespace ingress::haproxy
