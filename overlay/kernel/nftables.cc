#include "overlay/kernel/nftables.h"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include <exception>
#include <string_view>
#include <utility>

#include "base/command.h"
#include "overlay/kernel/libnl.h"

namespace overlay {
namespace {

// As nft names them, by the numbers of linux/netfilter.h, which does not go together with the
// headers of the C library.
std::string_view familyName(uint8_t family) {
  constexpr std::pair<uint8_t, std::string_view> names[] = {
      {1, "inet"}, {AF_INET, "ip"}, {AF_INET6, "ip6"}, {AF_BRIDGE, "bridge"}, {5, "netdev"}};
  for (const auto& [number, name] : names) {
    if (number == family) return name;
  }
  return "other";
}

void apply(const std::string& rules) {
  base::runOrThrow({"nft", "-f", "-"}, rules);
}

std::set<std::string> dumpTables() {
  libnl::Socket socket = libnl::connected(NETLINK_NETFILTER);
  nfgenmsg question{};
  question.version = NFNETLINK_V0;
  libnl::check(nl_send_simple(socket.get(), NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETTABLE,
                              NLM_F_DUMP, &question, sizeof question),
               "list of tables");
  std::set<std::string> tables;
  eachAnswer(socket.get(), "list of tables", [&tables](nl_msg* answer) {
    nlmsghdr* head = nlmsg_hdr(answer);
    nlattr* name = nlmsg_find_attr(head, sizeof(nfgenmsg), NFTA_TABLE_NAME);
    if (!name) return;
    uint8_t family = static_cast<const nfgenmsg*>(nlmsg_data(head))->nfgen_family;
    tables.insert(std::string(familyName(family)) + " " + nla_get_string(name));
  });
  return tables;
}

}  // namespace

// The engine edits its own rules at any time, and each edit interrupts a dump.
std::set<std::string> presentTables() {
  constexpr int maxAttempts = 20;
  for (int attempt = 1;; attempt++) {
    try {
      return dumpTables();
    } catch (const DumpInterrupted&) {
      if (attempt == maxAttempts) throw;
    }
  }
}

void putTables(const std::vector<RuleTable>& wanted, RuleTables& done) {
  std::string changes, anew;
  for (const RuleTable& each : wanted) {
    auto before = done.find(each.name);
    changes += before == done.end() ? replacementBy(each) : changesTo(each, before->second);
    anew += replacementBy(each);
  }
  if (changes.empty()) return;
  try {
    apply(changes);
  } catch (const std::exception&) {
    // Somebody has changed them in the meantime, so that an element is not there to be deleted.
    apply(anew);
  }
  for (const RuleTable& each : wanted) done.insert_or_assign(each.name, each);
}

}  // namespace overlay
