#include "docker/socket_mounts.h"

#include <criterion/criterion.h>

#include <string>

Test(socket_mounts, clients_see_the_path_that_they_gave) {
  auto inspection = [](const std::string& bind, const std::string& source) {
    return R"({"Binds":[")" + bind + R"(:/s:ro"],"Source":")" + source + R"("})";
  };
  const std::string stored =
      inspection(docker::socketMountPath("/var/lib/drover", "cluster", "/run/docker.sock"),
                 docker::socketMountPath("/state", "node", "/var/run/docker.sock"));
  cr_expect_eq(docker::withGivenSockets(stored),
               inspection("/run/docker.sock", "/var/run/docker.sock"));
}

Test(socket_mounts, other_text_stays_as_it_is) {
  for (const char* text : {R"(["A=/drover-socket.node/x"])", R"(["/drover-socket.other/x"])",
                           "/drover-socket.node/", "\"/drover-socket."})
    cr_expect_eq(docker::withGivenSockets(text), text);
}
