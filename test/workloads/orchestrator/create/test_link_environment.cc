// What a container that links to others finds in its environment.

#include "workloads/orchestrator/create/link_environment.h"

#include <criterion/criterion.h>

using orchestrator::linkEnvironment;

Test(link_environment, is_as_an_engine_makes_it) {
  const char* inspection = R"({"Config":{"Env":["PATH=/bin","HOME=/","PGDATA=/data","odd"],
    "ExposedPorts":{"5432/tcp":{},"53/udp":{}}},
    "NetworkSettings":{"Networks":{"other":{"IPAddress":"10.9.0.2"},
      "app":{"IPAddress":"","IPAMConfig":{"IPv4Address":"10.1.0.5"}}}}})";
  const std::vector<std::string> wanted{"MY_STORE_PORT=udp://10.1.0.5:53",
                                        "MY_STORE_PORT_53_UDP=udp://10.1.0.5:53",
                                        "MY_STORE_PORT_53_UDP_ADDR=10.1.0.5",
                                        "MY_STORE_PORT_53_UDP_PORT=53",
                                        "MY_STORE_PORT_53_UDP_PROTO=udp",
                                        "MY_STORE_PORT_5432_TCP=tcp://10.1.0.5:5432",
                                        "MY_STORE_PORT_5432_TCP_ADDR=10.1.0.5",
                                        "MY_STORE_PORT_5432_TCP_PORT=5432",
                                        "MY_STORE_PORT_5432_TCP_PROTO=tcp",
                                        "MY_STORE_NAME=/web/my-store",
                                        "MY_STORE_ENV_PGDATA=/data"};
  cr_expect(linkEnvironment("web", "my-store", inspection, {"app"}) == wanted);
  // On no network that both are on.
  cr_expect_eq(linkEnvironment("web", "my-store", inspection, {"third"}).size(), 2);
  for (const char* nonsense : {"", "[]", R"({"Config":5})", R"({"Config":{"ExposedPorts":[1]}})"})
    cr_expect_leq(linkEnvironment("web", "db", nonsense, {"app"}).size(), 1);
}
