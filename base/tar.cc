#include "base/tar.h"

#include <array>
#include <charconv>
#include <cstdio>
#include <stdexcept>

namespace base {
namespace {

struct TarField {
  size_t at, size;
};
constexpr TarField tarName{0, 100}, tarMode{100, 8}, tarSize{124, 12}, tarChecksum{148, 8},
    tarType{156, 1}, tarMagic{257, 8}, tarPrefix{345, 155};

std::string_view tarText(std::string_view block, TarField field) {
  const std::string_view text = block.substr(field.at, field.size);
  return text.substr(0, text.find('\0'));
}

std::optional<uint64_t> tarNumber(std::string_view block, TarField field) {
  const std::string_view text = tarText(block, field);
  uint64_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number, 8).ec != std::errc())
    return std::nullopt;
  return number;
}

void putTarNumber(std::string& block, TarField field, uint64_t number) {
  std::array<char, 24> text{};
  std::snprintf(text.data(), text.size(), "%0*llo", static_cast<int>(field.size - 1),
                static_cast<unsigned long long>(number));
  block.replace(field.at, field.size, text.data(), field.size);
}

// The checksum's own bytes count as spaces.
uint64_t checksumOfTarHeader(std::string_view block) {
  uint64_t sum = 0;
  for (size_t i = 0; i < tarBlock; i++) {
    const bool isChecksum = i >= tarChecksum.at && i < tarChecksum.at + tarChecksum.size;
    sum += static_cast<uint8_t>(isChecksum ? ' ' : block[i]);
  }
  return sum;
}

}  // namespace

std::optional<TarHeader> parseTarHeader(std::string_view bytes) {
  if (bytes.size() < tarBlock || tarNumber(bytes, tarChecksum) != checksumOfTarHeader(bytes))
    return std::nullopt;
  const std::optional<uint64_t> size = tarNumber(bytes, tarSize);
  if (!size) return std::nullopt;
  std::string name(tarText(bytes, tarMagic) == "ustar" ? tarText(bytes, tarPrefix) : "");
  name.append(name.empty() ? "" : "/").append(tarText(bytes, tarName));
  return TarHeader{std::move(name), *size, bytes[tarType.at]};
}

void appendTarEntry(std::string& archive, std::string_view name, std::string_view content,
                    char type) {
  if (name.size() >= tarName.size)
    throw std::length_error("the path " + std::string(name) + " is too long");
  std::string block(tarBlock, '\0');
  block.replace(tarName.at, name.size(), name);
  putTarNumber(block, tarMode, 0755);
  putTarNumber(block, tarSize, content.size());
  block[tarType.at] = type;
  block.replace(tarMagic.at, tarMagic.size, std::string("ustar") + '\0' + "00");
  putTarNumber(block, tarChecksum, checksumOfTarHeader(block));
  archive.append(block).append(content).append(paddedTarSize(content.size()) - content.size(),
                                               '\0');
}

void appendTarEnd(std::string& archive) {
  archive.append(2 * tarBlock, '\0');
}

}  // namespace base
