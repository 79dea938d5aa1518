#include "overlay/kernel/nftables.h"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include <exception>
#include <optional>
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

// The names of the kernel's objects of one kind, by their table's family and name.
using ObjectNames = std::map<std::string, std::set<std::string>>;
struct ObjectKind {
  int request, tableAttribute, nameAttribute;
};
constexpr ObjectKind tableKind{NFT_MSG_GETTABLE, NFTA_TABLE_NAME, NFTA_TABLE_NAME};
constexpr ObjectKind chainKind{NFT_MSG_GETCHAIN, NFTA_CHAIN_TABLE, NFTA_CHAIN_NAME};
constexpr ObjectKind setKind{NFT_MSG_GETSET, NFTA_SET_TABLE, NFTA_SET_NAME};

ObjectNames dump(const ObjectKind& kind) {
  libnl::Socket socket = libnl::connected(NETLINK_NETFILTER);
  nfgenmsg question{};
  question.version = NFNETLINK_V0;
  libnl::check(nl_send_simple(socket.get(), NFNL_SUBSYS_NFTABLES << 8 | kind.request, NLM_F_DUMP,
                              &question, sizeof question),
               "list of tables");
  ObjectNames names;
  eachAnswer(socket.get(), "list of tables", [&](nl_msg* answer) {
    nlmsghdr* head = nlmsg_hdr(answer);
    nlattr* table = nlmsg_find_attr(head, sizeof(nfgenmsg), kind.tableAttribute);
    nlattr* name = nlmsg_find_attr(head, sizeof(nfgenmsg), kind.nameAttribute);
    if (!table || !name) return;
    uint8_t family = static_cast<const nfgenmsg*>(nlmsg_data(head))->nfgen_family;
    names[std::string(familyName(family)) + " " + nla_get_string(table)].insert(
        nla_get_string(name));
  });
  return names;
}

// The engine edits its own rules at any time, and each edit interrupts a dump.
ObjectNames present(const ObjectKind& kind) {
  constexpr int maxAttempts = 20;
  for (int attempt = 1;; attempt++) {
    try {
      return dump(kind);
    } catch (const DumpInterrupted&) {
      if (attempt == maxAttempts) throw;
    }
  }
}

std::string changesTo(const std::vector<RuleTable>& wanted, const RuleTables& done) {
  std::string changes;
  std::optional<ObjectNames> chains, sets;
  for (const RuleTable& each : wanted) {
    const auto before = done.find(each.name);
    if (before != done.end() && before->second.rules == each.rules) {
      changes += elementChanges(each, before->second);
      continue;
    }
    if (!chains) chains = present(chainKind);
    // Only a table with parts has sets that come and go.
    if (!sets && !each.parts.empty()) sets = present(setKind);
    changes +=
        rewriteOf(each, (*chains)[each.name], sets ? (*sets)[each.name] : std::set<std::string>());
  }
  return changes;
}

}  // namespace

std::set<std::string> presentTables() {
  std::set<std::string> tables;
  for (const auto& [table, names] : present(tableKind)) tables.insert(table);
  return tables;
}

void putTables(const std::vector<RuleTable>& wanted, RuleTables& done) {
  try {
    const std::string changes = changesTo(wanted, done);
    if (changes.empty()) return;
    apply(changes);
  } catch (const std::exception&) {
    // Another program has changed a table, or another release has defined its objects differently.
    std::string replacements;
    for (const RuleTable& each : wanted) replacements += replacementBy(each);
    apply(replacements);
  }
  for (const RuleTable& each : wanted) done.insert_or_assign(each.name, each);
}

}  // namespace overlay
