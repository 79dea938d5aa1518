#pragma once

// Replaces routing tables and certificates in a running HAProxy, without a reload. The functions
// block, and throw std::runtime_error if HAProxy rejects a command or does not respond.

#include <string>
#include <string_view>

#include "ingress/haproxy/certificate_list.h"

namespace ingress {

// Replaces all rows of the map that was loaded from `file` at once.
void replaceTable(const std::string& socket, const std::string& file, std::string_view rows);

// Replaces the certificate that was loaded from `file` with the file's present content.
void reloadCertificate(const std::string& socket, const std::string& file);

// Makes the list that was loaded from `file` equal to `wanted`. Its first line must be the same.
void updateCertificateList(const std::string& socket, const std::string& file,
                           const CertificateList& wanted);

}  // namespace ingress
