#pragma once

// What the audit log records of a request beyond its route. Never a value that can hold a secret.
// Pure.

#include <map>
#include <string>
#include <string_view>

#include "access/allowlist/requests.h"

namespace proxy {

using AuditDetails = std::map<std::string, std::string>;

// Whether noteBody() has anything to say about such a body.
bool isAuditedBody(allowlist::Body kind);
// For the name of a new object, which the path does not have.
void noteName(AuditDetails& details, std::string_view name);
// Adds the Image of a container, or the Program of an exec.
void noteBody(AuditDetails& details, allowlist::Body kind, std::string_view body);
// Adds BeyondAllowList, the names of the fields that a non-admin could not have set.
void noteRefusedFields(AuditDetails& details, const allowlist::Verdict& verdict);
// Adds the Image of a pull or an import.
void notePull(AuditDetails& details, std::string_view query);

}  // namespace proxy
