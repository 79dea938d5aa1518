// What is put into a real kernel, and what is not because it is there. Needs root.

#include "overlay/kernel/kernel_plan.h"

#include <criterion/criterion.h>
#include <linux/rtnetlink.h>
#include <sched.h>
#include <sys/socket.h>

#include "base/command.h"
#include "overlay/datapath/wanted_tunnels.h"
#include "overlay/kernel/firewall.h"
#include "overlay/kernel/kernel_notices.h"
#include "overlay/kernel/sources.h"
#include "overlay/model/service_address.h"

using namespace overlay;

// As when `network_encryption: off` has just been set.
Test(kernel_plan, the_mesh_is_replaced_by_one_that_is_not_encrypted) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"ip", "tuntap", "add", meshDevice, "mode", "tun"});
  KernelPlan plan;
  plan.firewall.name = "inet drover";
  plan.sources.name = "bridge drover";
  plan.serviceAddress = serviceAddress;
  const TunnelHost self{{}, *Address::parse("fd00::1"), *Address::parse("10.0.0.1")};
  TunnelHost other{{}, *Address::parse("fd00::2"), *Address::parse("10.0.0.2")};
  other.meshV4 = Address::parse("169.254.200.2");
  plan.tunnels[meshDevice] = openMesh(self, {other}, 7948, 1450);
  plan.meshAddresses = {{self.mesh, 64}};
  plan.isPartial = true;
  hostKernel().carryOut(plan, {});
  cr_expect(base::runCommand({"ip", "neigh"}).out.empty(), "not all is known yet");
  plan.isPartial = false;
  for (int twice = 0; twice < 2; twice++) {
    KernelReport report = hostKernel().carryOut(plan, {});
    for (const std::string& each : report.faults) cr_expect_fail("%s", each.c_str());
    cr_expect_eq(report.changes, twice ? 0 : 2);
  }
  std::string neighbors = base::runCommand({"ip", "neigh"}).out;
  for (const char* each : {"fd00::2 dev drv-wg", "169.254.200.2 dev drv-wg"})
    cr_expect(neighbors.find(each) != neighbors.npos, "%s", neighbors.c_str());
}

// Else it would be put there for ever: each time the kernel tells that rules have changed.
Test(kernel_plan, rules_that_stand_are_left_alone_also_without_networks) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  Kernel kernel = hostKernel();
  KernelPlan plan;
  plan.firewall = firewallRules({{2377, 7946, 7949, 7947, 7948}, {}, {}, {serviceAddress}, {}});
  plan.sources = sourceRules({}, {});
  plan.serviceAddress = serviceAddress;
  KernelReport first = kernel.carryOut(plan, {});
  for (const std::string& each : first.faults) cr_expect_fail("%s", each.c_str());
  plan.doubtsFirewall = true;
  cr_expect_not(kernel.carryOut(plan, first.done).wasFlushed);
  base::runOrThrow({"nft", "flush", "ruleset"});
  cr_expect(kernel.carryOut(plan, first.done).wasFlushed);
  cr_expect_not(kernel.carryOut(plan, first.done).wasFlushed);
}

Test(kernel_plan, a_pass_without_changes_does_not_trigger_another) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  KernelPlan plan;
  plan.firewall.name = "inet drover";
  plan.sources.name = "bridge drover";
  plan.serviceAddress = serviceAddress;
  plan.meshMtu = 1450;
  TunnelHost self{{}, *Address::parse("fd00::1"), *Address::parse("10.0.0.1")};
  TunnelHost other{{}, *Address::parse("fd00::2"), *Address::parse("10.0.0.2")};
  self.meshV4 = Address::parse("169.254.200.1");
  other.meshV4 = Address::parse("169.254.200.2");
  plan.meshAddresses = {{self.mesh, meshPrefix}, {*self.meshV4, meshSubnetV4.prefix}};
  addClientTunnel(plan, self, {other}, {7947, 7948});
  const base::Fd notices = openNotices(NoticesAbout::devices);
  // The kernel reports the state of a new link at a time of its own choosing.
  const int links = RTNLGRP_LINK;
  ::setsockopt(notices.get(), SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, &links, sizeof links);
  const KernelReport first = hostKernel().carryOut(plan, {});
  for (const std::string& each : first.faults) cr_expect_fail("%s", each.c_str());
  cr_expect(takeNotices(notices.get(), NoticesAbout::devices));
  hostKernel().carryOut(plan, first.done);
  cr_expect_not(takeNotices(notices.get(), NoticesAbout::devices));
}
