#include "storage/model/restic_key.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <memory>
#include <stdexcept>

#include "base/base64.h"
#include "base/json.h"

namespace storage {
namespace {

constexpr uint64_t scryptN = 2, scryptR = 1, scryptP = 1;
constexpr size_t saltSize = 64, aesBlock = 16, aesKeySize = 32;

unsigned char* bytesOf(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

void requireCrypto(bool hasSucceeded) {
  if (!hasSucceeded) throw std::runtime_error("cannot create the key of a repository");
}

std::string randomText(size_t size) {
  std::string bytes(size, '\0');
  requireCrypto(RAND_bytes(bytesOf(bytes), static_cast<int>(size)) == 1);
  return bytes;
}

std::string encrypted(const EVP_CIPHER* cipher, std::string key, std::string nonce,
                      std::string text) {
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
  std::string out(text.size() + aesBlock, '\0');
  int size = 0;
  requireCrypto(context &&
                EVP_EncryptInit_ex(context.get(), cipher, nullptr, bytesOf(key), bytesOf(nonce)) ==
                    1 &&
                EVP_EncryptUpdate(context.get(), bytesOf(out), &size, bytesOf(text),
                                  static_cast<int>(text.size())) == 1);
  return out.substr(0, static_cast<size_t>(size));
}

std::string poly1305(std::string key, std::string text) {
  std::string tag(aesBlock, '\0');
  requireCrypto(EVP_Q_mac(nullptr, "POLY1305", nullptr, nullptr, nullptr, key.data(), key.size(),
                          bytesOf(text), text.size(), bytesOf(tag), tag.size(),
                          nullptr) != nullptr);
  return tag;
}

}  // namespace

std::string quickKeyFile(std::string_view masterKey) {
  std::string salt = randomText(saltSize), derived(aesKeySize + 2 * aesBlock, '\0');
  requireCrypto(EVP_PBE_scrypt("", 0, bytesOf(salt), salt.size(), scryptN, scryptR, scryptP, 0,
                               bytesOf(derived), derived.size()) == 1);
  // The derived bytes are the key of AES-256-CTR, and then k and r of Poly1305-AES.
  const std::string nonce = randomText(aesBlock);
  const std::string text =
      encrypted(EVP_aes_256_ctr(), derived.substr(0, aesKeySize), nonce, std::string(masterKey));
  const std::string pad =
      encrypted(EVP_aes_128_ecb(), derived.substr(aesKeySize, aesBlock), "", nonce);
  const std::string tag = poly1305(derived.substr(aesKeySize + aesBlock) + pad, text);
  base::JsonWriter json;
  json.object()
      .member("hostname", "drover")
      .member("kdf", "scrypt")
      .member("N", scryptN)
      .member("r", scryptR)
      .member("p", scryptP);
  json.member("salt", base::toBase64(salt)).member("data", base::toBase64(nonce + text + tag));
  return json.endObject().text();
}

}  // namespace storage
