#include "ingress/ports/clients.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/command.h"
#include "base/fd.h"

using namespace ingress;

Test(clients, of_a_table_are_those_who_asked) {
  cr_expect_eq(clientsIn("  sl  local_address rem_address   st\n"
                         "   0: 00000000:1F90 00000000:0000 0A 0\n"
                         "   1: 0200000A:1F90 0300000A:9C40 01 0\n"
                         "   2: 0200000A:1F90 0300000A:9C41 08 0\n"
                         "   3: 0200000A:1F90 0300000A:9C42 06 0\n"  // which is over
                         "   4: 0200000A:9C42 0400000A:1F90 01 0\n"),
               2);
  for (const char* bad : {"", "\n", "x", "0: 0:1F90 0:0", "0: 0:1F90 0:0 01"})
    cr_expect_eq(clientsIn(bad), 0, "%s", bad);
}

Test(clients, of_a_process_are_those_of_its_network) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"ip", "link", "set", "lo", "up"});
  sockaddr_in server{};
  server.sin_family = AF_INET;
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* address = reinterpret_cast<sockaddr*>(&server);
  socklen_t size = sizeof server;
  base::Fd listener(::socket(AF_INET, SOCK_STREAM, 0)), client(::socket(AF_INET, SOCK_STREAM, 0));
  cr_assert(::bind(listener.get(), address, size) == 0 && ::listen(listener.get(), 1) == 0);
  cr_assert_eq(::getsockname(listener.get(), address, &size), 0);
  cr_expect(clientsOf(::getpid()) == size_t{0});
  cr_assert_eq(::connect(client.get(), address, size), 0);
  cr_expect(clientsOf(::getpid()) == size_t{1}, "before it is accepted, too");
  base::Fd served(::accept(listener.get(), nullptr, nullptr));
  cr_expect(clientsOf(::getpid()) == size_t{1});
  served = {};
  client = {};
  cr_expect(clientsOf(::getpid()) == size_t{0});
  cr_expect_not(clientsOf(0).has_value());
}
