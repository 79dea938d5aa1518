#include "docker/joined_ports.h"

#include <criterion/criterion.h>

#include "docker/create_request.h"

Test(joined_ports, clients_see_the_ports_that_they_gave) {
  const std::string given =
      R"({"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8080"},{"HostIp":"","HostPort":""}]}}})";
  docker::CreateRequest request(given);
  request.joinPorts();
  cr_expect_eq(request.portBindings().at(0).hostIp, "127.66.31.144");
  cr_expect_eq(request.portBindings().at(0).hostPort, "");
  cr_expect_eq(docker::withGivenPorts(request.body()), given);
  cr_expect_eq(docker::withGivenPorts(R"([{"HostIp":"127.66.0.80","HostPort":"32768"}])"),
               R"([{"HostIp":"0.0.0.0","HostPort":"80"}])");
  cr_expect_eq(docker::withGivenPorts(
                   R"({"IP":"127.66.0.53","PrivatePort":5,"PublicPort":32768,"Type":"udp"})"),
               R"({"IP":"0.0.0.0","PrivatePort":5,"PublicPort":53,"Type":"udp"})");
}

Test(joined_ports, the_address_that_excludes_ipv6_is_kept) {
  const std::string given =
      R"({"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"8080"}]}}})";
  docker::CreateRequest request(given);
  request.joinPorts();
  const std::string address = request.portBindings().at(0).hostIp;
  cr_expect(docker::isJoinedWithoutIpv6(address) && docker::joinedPortOf(address) == 8080);
  cr_expect_eq(docker::withGivenPorts(request.body()), given);
}

Test(joined_ports, other_text_stays_as_it_is) {
  for (const char* text :
       {R"(["A=127.66.0.80"])", R"({"IP":"127.66.0.80"})", "127.66.",
        R"({"HostIp":"127.66.0.256","HostPort":""})", R"({"IP":"127.66.0.80","PrivatePort":)",
        R"({"IP":"127.66.0.80","PrivatePort":80,"PublicPort":""})"})
    cr_expect_eq(docker::withGivenPorts(text), text);
}
