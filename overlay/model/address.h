#pragma once

// IP addresses and subnets as numbers, of IPv4 and IPv6 alike. Values; pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace overlay {

struct Address {
  __extension__ typedef unsigned __int128 Number;

  int bits = 32;  // 32: IPv4, 128: IPv6
  Number number = 0;

  // Nothing if `text` is no address.
  static std::optional<Address> parse(std::string_view text);
  // "10.1.2.3" or "fd00::1".
  std::string text() const;
  bool operator==(const Address&) const = default;
  bool operator<(const Address& other) const {
    return bits != other.bits ? bits < other.bits : number < other.number;
  }
};

struct Subnet {
  Address first;
  int prefix = 0;

  // "10.1.0.0/16". Bits behind the prefix are dropped, as engines do. Nothing if it is none.
  static std::optional<Subnet> parse(std::string_view text);
  std::string text() const;

  bool contains(const Address& address) const;
  bool contains(const Subnet& other) const;
  bool overlaps(const Subnet& other) const { return contains(other) || other.contains(*this); }
  // How many addresses it has; UINT64_MAX for 2^64 and more.
  uint64_t size() const;
  // The address at this place, counted from 0, and the other way round.
  Address at(uint64_t place) const;
  uint64_t placeOf(const Address& address) const;
  bool operator==(const Subnet&) const = default;
  bool operator<(const Subnet& other) const {
    return first != other.first ? first < other.first : prefix < other.prefix;
  }
};

}  // namespace overlay
