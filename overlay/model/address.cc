#include "overlay/model/address.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>

namespace overlay {
namespace {

// The bits in front.
Address::Number maskOf(int bits, int prefix) {
  if (prefix == 0) return 0;
  Address::Number all = ~Address::Number(0);
  if (bits < 128) all = (Address::Number(1) << bits) - 1;
  return all & ~((Address::Number(1) << (bits - prefix)) - 1);
}

}  // namespace

std::optional<Address> Address::parse(std::string_view text) {
  std::array<unsigned char, 16> bytes{};
  std::string name(text);
  bool isV6 = text.find(':') != text.npos;
  bool isWhole = name.find('\0') == name.npos;  // which the system would take for its end
  if (!isWhole || ::inet_pton(isV6 ? AF_INET6 : AF_INET, name.c_str(), bytes.data()) != 1)
    return std::nullopt;
  Address address{isV6 ? 128 : 32};
  for (int i = 0; i < address.bits / 8; i++) address.number = address.number << 8 | bytes[i];
  return address;
}

std::string Address::text() const {
  std::array<unsigned char, 16> bytes{};
  for (int i = 0; i < bits / 8; i++)
    bytes[i] = static_cast<unsigned char>(number >> (bits - 8 * (i + 1)));
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(bits == 32 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

std::optional<Subnet> Subnet::parse(std::string_view text) {
  size_t slash = text.find('/');
  std::optional<Address> address = Address::parse(text.substr(0, slash));
  if (slash == text.npos || !address) return std::nullopt;
  int prefix = 0;
  const char* last = text.data() + text.size();
  auto [end, error] = std::from_chars(text.data() + slash + 1, last, prefix);
  bool isPrefix = error == std::errc() && end == last && prefix >= 0 && prefix <= address->bits;
  if (!isPrefix) return std::nullopt;
  address->number &= maskOf(address->bits, prefix);
  return Subnet{*address, prefix};
}

std::string Subnet::text() const {
  return first.text() + "/" + std::to_string(prefix);
}

bool Subnet::contains(const Address& address) const {
  return address.bits == first.bits &&
         (address.number & maskOf(first.bits, prefix)) == first.number;
}

bool Subnet::contains(const Subnet& other) const {
  return other.prefix >= prefix && contains(other.first);
}

uint64_t Subnet::size() const {
  int free = first.bits - prefix;
  return free >= 64 ? UINT64_MAX : uint64_t{1} << free;
}

Address Subnet::at(uint64_t place) const {
  return {first.bits, first.number + place};
}

uint64_t Subnet::placeOf(const Address& address) const {
  return static_cast<uint64_t>(address.number - first.number);
}

}  // namespace overlay
