// The exceptions in a host's own firewall. The listings are excerpts from iptables 1.8.9 and
// nft 1.0.6.

#include <criterion/criterion.h>

#include "overlay/kernel/iptables_exceptions.h"
#include "overlay/kernel/nft_exceptions.h"

namespace {

using namespace overlay;

const std::optional<std::set<std::string>> noNamedBridges = std::set<std::string>();

std::string iptablesChangesFor(const std::string& listed, int bits = 32) {
  return iptablesChanges(parseIptables(listed), bits, noNamedBridges);
}

bool hasText(const std::string& text, const std::string& part) {
  return text.contains(part);
}

std::string nftInput(const std::string& policy, const std::string& rules = "") {
  return R"({"nftables": [{"chain": {"family": "inet", "table": "filter", "name": "input", "type": "filter",
            "hook": "input", "policy": ")" +
         policy + R"("}})" + rules + "]}";
}

}  // namespace

Test(firewall_exceptions, a_firewall_that_accepts_by_default_is_left_alone) {
  cr_expect(iptablesChangesFor(
                "-P INPUT ACCEPT\n-N f2b-sshd\n-A INPUT -p tcp -m tcp --dport 22 -j f2b-sshd\n"
                "-A f2b-sshd -s 192.0.2.1/32 -j REJECT\n-A f2b-sshd -j RETURN\n")
                .empty());
  cr_expect(iptablesChangesFor("-P INPUT DROP\n-A INPUT -j ACCEPT\n").empty());
  cr_expect(
      nftChanges({"inet", "filter"}, parseNftTable(nftInput("accept")), noNamedBridges).empty());
}

Test(firewall_exceptions, a_policy_or_a_final_rule_denies_by_default) {
  for (const char* each :
       {"-P INPUT DROP\n",
        "-P INPUT ACCEPT\n-A INPUT -j REJECT --reject-with icmp-host-prohibited\n",
        "-P INPUT ACCEPT\n-A INPUT -m comment --comment \"999 drop -j all\" -j DROP\n",
        "-P INPUT ACCEPT\n-A INPUT -m conntrack --ctstate INVALID,NEW -j DROP\n",
        "-P INPUT ACCEPT\n-N wall\n-A INPUT -j wall\n-A wall -j LOG\n-A wall -j DROP\n"})
    cr_expect(hasText(iptablesChangesFor(each), "-I INPUT 1 -j DROVER-INPUT\n"), "%s", each);
  const std::string reject =
      R"(, {"rule": {"chain": "input", "handle": 7, "expr": [{"counter": null}, {"reject": null}]}})";
  cr_expect(hasText(
      nftChanges({"inet", "filter"}, parseNftTable(nftInput("accept", reject)), noNamedBridges),
      "insert rule inet filter input position 7 jump drover_input\n"));
  const std::string dropNew = R"(, {"rule": {"chain": "input", "handle": 7, "expr": [{"match":
      {"op": "in", "left": {"ct": {"key": "state"}}, "right": "new"}}, {"drop": null}]}})";
  cr_expect_not(
      nftChanges({"inet", "filter"}, parseNftTable(nftInput("accept", dropNew)), noNamedBridges)
          .empty());
}

Test(firewall_exceptions, forwarded_packets_pass_the_rules_of_the_administrator_but_not_its_log) {
  const std::string chains =
      "-P FORWARD DROP\n-N before\n-N logging\n-N track\n-A before -s 192.0.2.1/32 -j DROP\n"
      "-A logging -m limit --limit 3/min -j LOG\n";
  const std::string rules = "-A FORWARD -j before\n-A FORWARD -j logging\n-A FORWARD -j track\n";
  cr_expect(hasText(iptablesChangesFor(chains + rules, 128), "-I FORWARD 2 -j DROVER-FORWARD\n"));
  cr_expect(hasText(iptablesChangesFor(chains + "-A FORWARD -j DROVER-FORWARD\n" + rules, 128),
                    "-D FORWARD -j DROVER-FORWARD\n-I FORWARD 2 -j DROVER-FORWARD\n"));
}

Test(firewall_exceptions, the_mesh_is_admitted_between_the_users_chain_and_the_engines_drops) {
  const std::string user = "-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n",
                    engine = "-A FORWARD -j DOCKER-FORWARD\n",
                    jump = "-A FORWARD -j DROVER-FORWARD\n";
  const std::vector<std::string> tables{user, user + engine, user + engine + jump};
  for (const std::string& each : tables) {
    const std::string changes = iptablesChangesFor(each);
    cr_expect(hasText(changes, "-I FORWARD 2 -j DROVER-FORWARD\n") && !hasText(changes, "drv-b"),
              "%s", changes.c_str());
  }
  // Older engines insert rules above the jump for each network.
  const std::string older = user + "-A FORWARD -o br-1 -j DOCKER\n" + jump;
  cr_expect(!hasText(iptablesChangesFor(older), "-I FORWARD"));
}

Test(firewall_exceptions, a_list_of_clients_is_in_a_forward_chain_that_denies) {
  const auto lists =
      [](const char* hook, const char* policy, const std::string& chain) {
        return listsClients(parseNftTable(std::string(R"({"nftables": [{"chain": {"name": "base",
        "type": "filter", "hook": ")") + hook +
                                          R"(", "policy": ")" + policy + R"("}},
        {"rule": {"chain": "base", "expr": [{"jump": {"target": ")" +
                                          chain + R"("}}]}},
        {"rule": {"chain": ")" + chain + R"(",
        "expr": [{"match": {"op": "==", "left": {"meta": {"key": "oifname"}}, "right": "drv-b*"}},
        {"match": {"op": "in", "left": {"ct": {"key": "status"}}, "right": "dnat"}},
        {"accept": null}]}}]})"));
      };
  cr_expect(lists("forward", "drop", "admins"));
  cr_expect_not(lists("forward", "drop", "drover_forward"));
  cr_expect_not(lists("forward", "accept", "admins"));
  cr_expect_not(lists("input", "drop", "admins"));
}

Test(firewall_exceptions, only_the_tables_of_iptables_are_left_to_it) {
  auto tablesWith = [](const std::string& table) {
    return filteringTables(R"({"nftables": [{"chain": {"family": "ip", "name": "INPUT",
        "type": "filter", "hook": "input", "table": ")" +
                           table + "\"}}]}")
        .size();
  };
  cr_expect_eq(tablesWith("filter") + tablesWith("mangle"), 0);
  cr_expect_eq(tablesWith("fw"), 1);
}

Test(firewall_exceptions, a_jump_moves_only_if_it_is_never_reached) {
  const std::string own = "-P INPUT DROP\n-N DROVER-INPUT\n", jump = "-A INPUT -j DROVER-INPUT\n";
  cr_expect(!hasText(iptablesChangesFor(own + "-A INPUT -i lo -j ACCEPT\n" + jump), "-I INPUT"));
  cr_expect(hasText(iptablesChangesFor(own + "-A INPUT -j DROP\n" + jump),
                    "-D INPUT -j DROVER-INPUT\n-I INPUT 1 "));
  cr_expect(iptablesChanges(parseIptables(own + jump), 32, std::nullopt) ==
            "*filter\n-D INPUT -j DROVER-INPUT\n-F DROVER-INPUT\n-X DROVER-INPUT\nCOMMIT\n");
}

Test(firewall_exceptions, no_name_widens_or_breaks_a_rule) {
  cr_expect(namedBridges({"shop0", "e+", "e*", "a b", "a\"", "-j", "", "sixteen-letters0"}) ==
            std::set<std::string>{"shop0"});
  cr_expect_throw(
      nftChanges({"inet", "a; flush ruleset"}, parseNftTable(nftInput("drop")), noNamedBridges),
      std::runtime_error);
  cr_expect(parseNftTable("{").empty() &&
            filteringTables(R"({"nftables": [1, {"chain": 2}]})").empty());
  cr_expect(hasText(iptablesChangesFor("-P INPUT DROP\n-N a\n-A a -j a\n-A INPUT -j a\n-A\n"),
                    "DROVER-INPUT"));
}
