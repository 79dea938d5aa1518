#pragma once

// Argon2id with 64 MiB and three passes, by libsodium.

#include <string>
#include <string_view>

namespace verifier {

std::string hashPassword(std::string_view password);

// An empty hash matches no password, and takes as long as any other.
bool matchesHash(std::string_view password, const std::string& hash);

}  // namespace verifier
