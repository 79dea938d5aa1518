#include "base/digest.h"

#include <openssl/evp.h>

#include <array>
#include <stdexcept>

namespace base {

std::string sha256(std::string_view bytes) {
  std::array<unsigned char, 32> digest{};
  if (::EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, ::EVP_sha256(), nullptr) !=
      1)
    throw std::runtime_error("OpenSSL cannot compute SHA-256");
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (unsigned char each : digest) {
    text += digits[each >> 4];
    text += digits[each & 15];
  }
  return text;
}

}  // namespace base
