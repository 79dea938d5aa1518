#include "access/verifier/password.h"

#include <sodium.h>

#include <stdexcept>

namespace verifier {
namespace {

constexpr unsigned argonPasses = 3;
constexpr size_t argonBytes = size_t{64} << 20;

void startSodium() {
  if (::sodium_init() < 0) throw std::runtime_error("cannot initialize libsodium");
}

}  // namespace

std::string hashPassword(std::string_view password) {
  startSodium();
  char hash[crypto_pwhash_STRBYTES];
  if (::crypto_pwhash_str_alg(hash, password.data(), password.size(), argonPasses, argonBytes,
                              crypto_pwhash_ALG_ARGON2ID13) != 0)
    throw std::runtime_error("not enough memory to hash a password");
  return hash;
}

bool matchesHash(std::string_view password, const std::string& hash) {
  if (hash.empty()) {
    hashPassword(password);
    return false;
  }
  startSodium();
  return ::crypto_pwhash_str_verify(hash.c_str(), password.data(), password.size()) == 0;
}

}  // namespace verifier
