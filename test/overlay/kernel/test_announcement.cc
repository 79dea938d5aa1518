// Frames that tell which MAC an address has, byte by byte.

#include "overlay/kernel/announcement.h"

#include <criterion/criterion.h>

#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

namespace {

constexpr Mac mac{0x02, 0x42, 0x0a, 0x4d, 0, 0x32};

std::string hex(const std::string& bytes) {
  constexpr char digits[] = "0123456789abcdef";
  std::string text;
  for (char each : bytes) {
    text.push_back(digits[static_cast<uint8_t>(each) >> 4]);
    text.push_back(digits[each & 15]);
  }
  return text;
}

}  // namespace

Test(announcement, of_ipv4_is_a_gratuitous_arp_reply) {
  std::string frame = hex(announcementFrame(address("10.77.0.50"), mac));
  cr_expect_str_eq(frame.c_str(),
                   "ffffffffffff02420a4d00320806"
                   "0001080006040002"
                   "02420a4d00320a4d0032"
                   "02420a4d00320a4d0032");
}

// The checksum as tcpdump finds it right.
Test(announcement, of_ipv6_is_a_neighbour_advertisement) {
  std::string frame = hex(announcementFrame(address("fd00::32"), mac));
  cr_expect_str_eq(frame.c_str(),
                   "33330000000102420a4d003286dd"
                   "6000000000203aff"
                   "fd000000000000000000000000000032"
                   "ff020000000000000000000000000001"
                   "88004f7920000000"
                   "fd000000000000000000000000000032"
                   "020102420a4d0032");
}
