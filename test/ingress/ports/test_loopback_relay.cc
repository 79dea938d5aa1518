// What a process of this host hears at [::1] from who answers at 127.0.0.1. Needs root.

#include "ingress/ports/loopback_relay.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/acceptor.h"
#include "base/command.h"
#include "base/stream.h"
#include "ingress/ports/port_rules.h"
#include "overlay/kernel/nftables.h"
#include "test/node_id.h"
#include "test/overlay/network_stage.h"
#include "test/stage.h"

using namespace ingress;
using namespace test;

namespace {

base::Task<> greet(base::Loop& loop, base::Fd client) {
  base::Stream stream(loop, std::move(client));
  co_await stream.write("hello");
}

base::Task<> greetAll(base::Loop& loop, int listener, base::Scope& greetings) {
  std::function<void(base::Fd)> accepted = [&](base::Fd client) {
    greetings.spawn(greet(loop, std::move(client)));
  };
  std::function<void(std::string)> exhausted = [](const std::string&) {};
  co_await base::acceptAll(loop, listener, std::move(accepted), std::move(exhausted));
}

base::Task<std::string> heardAt(base::Loop& loop, std::string host, uint16_t port) {
  std::unique_ptr<base::Stream> server =
      co_await base::Stream::connectTcp(loop, std::move(host), port, base::milliseconds(2'000));
  std::string heard(16, '\0');
  size_t got = co_await server->read(heard);
  heard.resize(got);
  co_return heard;
}

}  // namespace

Test(loopback_relay, asks_ipv4_for_the_ports_of_other_hosts) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"ip", "link", "set", "lo", "up"});
  const MeshHosts hosts{{node('b'), {address("169.254.200.2"), address("fd00::2")}}};
  const SharedPorts ports{{{32, "tcp", 8080}, {true, {node('b')}, {}, true}}};
  // Without those for 127.0.0.1: here nobody is behind the mesh.
  overlay::RuleTables done;
  overlay::putTables({portRules(ports, hosts, {}).back()}, done);
  Stage stage;
  base::Fd listener = base::listenTcp("0.0.0.0", 8080);
  base::Scope greetings([](std::exception_ptr) {});
  stage.start(greetAll(stage.loop, listener.get(), greetings));
  base::Log log;
  LoopbackRelay relay(stage.loop, log);
  cr_expect_neq(stage.faultOf(heardAt(stage.loop, "::1", 8080)), "", "it does not answer yet");
  relay.start();
  cr_expect_eq(stage.run(heardAt(stage.loop, "::1", 8080)), "hello");
  cr_expect_eq(stage.run(heardAt(stage.loop, "::1", loopbackRelayPort)), "",
               "nobody asks it by itself");
}
