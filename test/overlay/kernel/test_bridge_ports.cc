// Which port of a bridge is whose, in a real kernel. Needs root.

#include "overlay/kernel/bridge_ports.h"

#include <criterion/criterion.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "base/command.h"
#include "base/fd.h"
#include "overlay/kernel/nftables.h"

using namespace overlay;

namespace {

const Mac own{2, 66, 10, 1, 0, 2}, others{2, 66, 10, 1, 0, 3};

// A process in a network of its own, as a container is.
struct Container {
  Container() {
    int ends[2];
    cr_assert_eq(::pipe(ends), 0);
    base::Fd heard(ends[0]), told(ends[1]);
    process = ::fork();
    if (process == 0) {
      char done = ::unshare(CLONE_NEWNET) == 0;
      if (::write(told.get(), &done, 1) == 1) ::pause();
      ::_exit(0);
    }
    char done = 0;
    cr_assert(::read(heard.get(), &done, 1) == 1 && done);
  }
  ~Container() {
    ::kill(process, SIGKILL);
    ::waitpid(process, nullptr, 0);
  }
  std::string sandbox() const { return "/proc/" + std::to_string(process) + "/ns/net"; }
  pid_t process = 0;
};

}  // namespace

Test(bridge_ports, are_found_by_the_namespace_at_the_other_end) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  Container first, second;
  base::runOrThrow({"ip", "link", "add", "br0", "type", "bridge"});
  base::runOrThrow({"ip", "link", "add", "port1", "type", "veth", "peer", "name", "eth0", "netns",
                    std::to_string(first.process)});
  cr_expect(portsOf({{first.sandbox(), {own}}}).empty(), "it is at no bridge");
  base::runOrThrow({"ip", "link", "set", "port1", "master", "br0"});
  BridgePorts ports =
      portsOf({{first.sandbox(), {own}}, {second.sandbox(), {others}}, {"/gone", {others}}});
  cr_expect(ports == BridgePorts({{"port1", {"br0", {own}}}}));
}

Test(bridge_ports, rules_are_put_in_the_place_of_those_before) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  const BridgePorts ports{{"veth1", {"br0", {own}}}, {"veth2", {"br0", {}}}};
  RuleTables done;
  for (const RuleTable& table : {portRules(ports, {own, others}), portRules(ports, {own}),
                                 portRules({}, {own}), portRules(ports, {})})
    putTables({table}, done);
  cr_expect(base::runCommand({"nft", "list", "tables"}).out.empty());
}
