#include "cluster/agent/value_seal.h"

#include <openssl/evp.h>

#include <memory>
#include <stdexcept>

namespace cluster {
namespace {

constexpr size_t valueNonceSize = 12, valueTagSize = 16;

struct FreeContext {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, FreeContext>;

const unsigned char* asBytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* asBytes(std::string& text, size_t from) {
  return reinterpret_cast<unsigned char*>(text.data() + from);
}

void mustSeal(bool isGood) {
  if (!isGood) throw std::runtime_error("cannot encrypt values: AES-256-GCM failed");
}

}  // namespace

std::string sealValue(const Secret& key, std::string_view name, std::string_view value) {
  mustSeal(key.reveal().size() == valueKeySize);
  std::string sealed(valueNonceSize + value.size() + valueTagSize, '\0');
  fillRandom(sealed.data(), valueNonceSize);
  CipherContext context(EVP_CIPHER_CTX_new());
  EVP_CIPHER_CTX* at = context.get();
  int size = 0;
  mustSeal(at && EVP_EncryptInit_ex(at, EVP_aes_256_gcm(), nullptr, asBytes(key.reveal()),
                                    asBytes(sealed, 0)) == 1);
  mustSeal(EVP_EncryptUpdate(at, nullptr, &size, asBytes(name), static_cast<int>(name.size())) ==
           1);
  mustSeal(EVP_EncryptUpdate(at, asBytes(sealed, valueNonceSize), &size, asBytes(value),
                             static_cast<int>(value.size())) == 1);
  size_t end = valueNonceSize + value.size();
  mustSeal(EVP_EncryptFinal_ex(at, asBytes(sealed, end), &size) == 1);
  mustSeal(EVP_CIPHER_CTX_ctrl(at, EVP_CTRL_GCM_GET_TAG, valueTagSize, asBytes(sealed, end)) == 1);
  return sealed;
}

std::optional<std::string> openValue(const Secret& key, std::string_view name,
                                     std::string_view sealed) {
  if (key.reveal().size() != valueKeySize || sealed.size() < valueNonceSize + valueTagSize)
    return std::nullopt;
  std::string tag(sealed.substr(sealed.size() - valueTagSize));
  std::string_view inside =
      sealed.substr(valueNonceSize, sealed.size() - valueNonceSize - valueTagSize);
  std::string value(inside.size() + 1, '\0');  // somewhere to point at also if it is empty
  CipherContext context(EVP_CIPHER_CTX_new());
  EVP_CIPHER_CTX* at = context.get();
  int size = 0;
  bool isOurs =
      at &&
      EVP_DecryptInit_ex(at, EVP_aes_256_gcm(), nullptr, asBytes(key.reveal()), asBytes(sealed)) ==
          1 &&
      EVP_DecryptUpdate(at, nullptr, &size, asBytes(name), static_cast<int>(name.size())) == 1 &&
      EVP_DecryptUpdate(at, asBytes(value, 0), &size, asBytes(inside),
                        static_cast<int>(inside.size())) == 1 &&
      EVP_CIPHER_CTX_ctrl(at, EVP_CTRL_GCM_SET_TAG, valueTagSize, tag.data()) == 1 &&
      EVP_DecryptFinal_ex(at, asBytes(value, inside.size()), &size) == 1;
  if (!isOurs) return std::nullopt;
  value.resize(inside.size());
  return value;
}

}  // namespace cluster
