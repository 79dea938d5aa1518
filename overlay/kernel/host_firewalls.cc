#include "overlay/kernel/host_firewalls.h"

#include <fstream>
#include <functional>
#include <stdexcept>
#include <system_error>

#include "base/command.h"
#include "overlay/kernel/firewalld.h"
#include "overlay/kernel/iptables_exceptions.h"
#include "overlay/kernel/nft_exceptions.h"
#include "overlay/kernel/nftables.h"

namespace overlay {
namespace {

// The kernel sends no notices for the legacy backend of iptables. This is a little less than the
// time between two passes of an idle node.
constexpr std::chrono::seconds checkLegacyEvery(25);

bool hasLegacyFilter(int bits) {
  std::ifstream names(bits == 32 ? "/proc/thread-self/net/ip_tables_names"
                                 : "/proc/thread-self/net/ip6_tables_names");
  for (std::string each; names >> each;) {
    if (each == "filter") return true;
  }
  return false;
}

std::string outputOf(const std::vector<std::string>& command) {
  base::CommandResult result = base::runCommand(command);
  if (result.status != 0) throw std::runtime_error(result.err.substr(0, result.err.find('\n')));
  return std::move(result.out);
}

void attempt(const std::string& firewall, std::vector<std::string>& faults,
             const std::function<void()>& step) {
  try {
    step();
  } catch (const std::exception& error) {
    faults.push_back("cannot admit the cluster's traffic in " + firewall + ": " + error.what());
  }
}

// Both backends filter if both have rules, whichever the name `iptables` stands for. Returns
// whether the table has the engine's rules.
bool updateIptables(int bits, const std::string& backend, const ExceptionPlan& plan) {
  std::string program = (bits == 32 ? "iptables-" : "ip6tables-") + backend, listed;
  try {
    listed = outputOf({program, "-w", "-S"});
  } catch (const std::system_error&) {
    // Without the program, the table is an administrator's that only has the same name.
    return false;
  }
  const FilterTable table = parseIptables(listed);
  const std::string changes = iptablesChanges(table, bits, plan);
  if (!changes.empty()) base::runOrThrow({program + "-restore", "-w", "--noflush"}, changes);
  return hasEngineRules(table);
}

FilterTable listNftTable(const NftTableName& name) {
  return parseNftTable(
      outputOf({"nft", "--json", "--terse", "list", "table", name.family, name.name}));
}

void applyNft(const std::string& changes) {
  if (!changes.empty()) base::runOrThrow({"nft", "-f", "-"}, changes);
}

void updateEngineTables(const std::set<std::string>& tables, bool isWanted,
                        std::vector<std::string>& faults) {
  for (const char* family : {"ip", "ip6"}) {
    const NftTableName name{family, "docker-bridges"};
    if (!tables.contains(name.family + " " + name.name)) continue;
    attempt("Docker Engine's nftables rules", faults,
            [&] { applyNft(engineTableChanges(name, listNftTable(name), isWanted)); });
  }
}

// Returns whether the engine's rules are there.
bool updateTables(const std::set<std::string>& tables, const ExceptionPlan& plan,
                  std::vector<std::string>& faults) {
  bool hasEngine = tables.contains("ip docker-bridges");
  std::set<NftTableName> native;
  attempt("nftables", faults, [&] {
    native = filteringTables(outputOf({"nft", "--json", "list", "chains"}));
  });
  for (const NftTableName& each : native)
    attempt("table " + each.family + " " + each.name, faults,
            [&] { applyNft(nftChanges(each, listNftTable(each), plan)); });
  for (int bits : {32, 128}) {
    const std::string family = bits == 32 ? "ip" : "ip6";
    std::vector<std::string> backends;
    if (tables.contains(family + " filter")) backends.emplace_back("nft");
    if (hasLegacyFilter(bits)) backends.emplace_back("legacy");
    // iptables refuses to list a table that has rules of nft.
    std::vector<std::string> ignored;
    for (const std::string& each : backends) {
      const bool isNative = each == "nft" && native.contains({family, "filter"});
      attempt(family + "tables", isNative ? ignored : faults,
              [&] { hasEngine = (updateIptables(bits, each, plan) && bits == 32) || hasEngine; });
    }
  }
  return hasEngine;
}

}  // namespace

void updateHostFirewalls(HostFirewalls& state, const ExceptionPlan& plan, bool haveRulesChanged) {
  const auto now = std::chrono::steady_clock::now();
  if (state.checkedAt && !haveRulesChanged && state.plan == plan && state.faults.empty() &&
      (now < *state.checkedAt + checkLegacyEvery || !(hasLegacyFilter(32) || hasLegacyFilter(128))))
    return;
  const std::set<std::string> tables = presentTables();
  state.checkedAt = now;
  state.plan = plan;
  state.faults.clear();
  if (plan) attempt("firewalld", state.faults, [&] { trustMesh(tables); });
  updateEngineTables(tables, true, state.faults);
  const bool hasEngine = updateTables(tables, plan, state.faults);
  state.hadEngineRules = state.hadEngineRules || hasEngine;
  state.lostEngineRules = state.hadEngineRules && !hasEngine && state.faults.empty();
}

std::vector<std::string> removeExceptions() {
  std::vector<std::string> faults;
  const std::set<std::string> tables = presentTables();
  attempt("firewalld", faults, [&] { forgetMesh(tables); });
  updateEngineTables(tables, false, faults);
  updateTables(tables, std::nullopt, faults);
  return faults;
}

}  // namespace overlay
