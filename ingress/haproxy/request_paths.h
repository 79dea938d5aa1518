#pragma once

// Servers read //admin, /%61dmin and /x/../admin as /admin. These rules keep such a spelling from
// avoiding the route of its path. Internal to haproxy_config.h. Pure.

#include <string>

#include "ingress/haproxy/haproxy_writer.h"

namespace ingress::haproxy {

// The ACL that holds for a request whose path may have another spelling.
inline const std::string hasUnusualPath = R"({ path -m reg '[%;\\]|/[/.]' })";

// The ACL that holds for a path with a ".." segment in any spelling.
inline const std::string hasParentSegment =
    R"({ path -m reg -i '([/\\]|%2f|%5c)(\.|%2e){2}($|[/\\;]|%2f|%5c)' })";

// Writes the rules that resolve ".." and set txn.canonical: the decoded path without parameters,
// repeated slashes and "." segments. They reject an encoded "..", on which servers disagree.
void readCanonicalPath(Writer& out);

// Writes the rules that give the request that path, encoded, if `acl` holds.
void normalizePath(Writer& out, const std::string& acl);

// Returns whether the path of a rule is the same when it is encoded or made canonical.
bool isPlainPath(const std::string& path);

// Returns the path of a rule as it was written, decoded, and as a browser sends it, each once.
Words spellingsOf(const std::string& path);

}  // namespace ingress::haproxy
