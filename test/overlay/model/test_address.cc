// Addresses and subnets as numbers.

#include "overlay/model/address.h"

#include <criterion/criterion.h>

#include <string>

using overlay::Address;
using overlay::Subnet;

namespace {

std::string again(std::string_view text) {
  std::optional<Address> address = Address::parse(text);
  return address ? address->text() : "-";
}

std::string subnetAgain(std::string_view text) {
  std::optional<Subnet> subnet = Subnet::parse(text);
  return subnet ? subnet->text() : "-";
}

}  // namespace

Test(address, are_read_and_written) {
  for (const char* text : {"10.1.2.3", "0.0.0.0", "255.255.255.255", "fd00::1", "::"})
    cr_expect_eq(again(text), text, "%s", text);
  for (std::string_view text : std::initializer_list<std::string_view>{
           "", "10.1.2", "10.1.2.3/8", "10.1.2.256", "fd00::1%eth0", "web",
           std::string_view("10.1.2.3\0x", 10)})
    cr_expect_eq(again(text), "-", "%s", std::string(text).c_str());
}

Test(subnet, are_read_as_engines_read_them) {
  const struct {
    const char *text, *means;
  } cases[] = {{"10.1.2.3/16", "10.1.0.0/16"},
               {"10.0.0.0/8", "10.0.0.0/8"},
               {"1.2.3.4/32", "1.2.3.4/32"},
               {"0.0.0.0/0", "0.0.0.0/0"},
               {"fd00::5/64", "fd00::/64"},
               {"::/0", "::/0"},
               {"10.0.0.0", "-"},
               {"10.0.0.0/33", "-"},
               {"10.0.0.0/-1", "-"},
               {"10.0.0.0/8x", "-"},
               {"fd00::/129", "-"},
               {"/8", "-"}};
  for (const auto& each : cases) cr_expect_eq(subnetAgain(each.text), each.means, "%s", each.text);
}

Test(subnet, know_what_is_in_them) {
  Subnet subnet = *Subnet::parse("10.1.0.0/22");
  cr_expect_eq(subnet.size(), 1024);
  cr_expect(subnet.contains(*Address::parse("10.1.3.255")));
  cr_expect_not(subnet.contains(*Address::parse("10.1.4.0")));
  cr_expect_not(subnet.contains(*Address::parse("::a01:1")));
  cr_expect_eq(subnet.at(258).text(), "10.1.1.2");
  cr_expect_eq(subnet.placeOf(*Address::parse("10.1.1.2")), 258);
  cr_expect(subnet.overlaps(*Subnet::parse("10.0.0.0/8")));
  cr_expect(Subnet::parse("10.0.0.0/8")->overlaps(subnet));
  cr_expect_not(subnet.overlaps(*Subnet::parse("10.1.4.0/22")));
  cr_expect_eq(Subnet::parse("fd00::/64")->size(), UINT64_MAX);
}
