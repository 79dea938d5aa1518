#pragma once

// The traffic that a host's own firewall has to admit, and where in that firewall's chains the
// exceptions belong. An accept in drover's table cannot override a drop in another one. Pure.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overlay {

enum class Hook : uint8_t { input, forward, output };
inline constexpr std::array allHooks{Hook::input, Hook::forward, Hook::output};
// Returns its name in nftables.
std::string nameOf(Hook hook);

struct FirewallException {
  enum class Traffic : uint8_t { all, replies, published, icmpV6, service, tasks };
  bool isIncoming = true;  // through the device
  std::string device;      // a final '*' stands for any rest; `tasks` has none
  Traffic traffic = Traffic::all;
  const char* protocol = "";  // of a service at serviceAddress
  uint16_t port = 0;
};

// Returns those whose name a user has chosen, unless a firewall could misread it.
std::set<std::string> namedBridges(std::set<std::string> bridges);
// firewall.h limits what passes through the mesh's devices and between bridges. Without
// `admitsClients`, the firewall's own rules decide on connections from other machines.
std::vector<FirewallException> exceptionsFor(Hook hook, const std::set<std::string>& named,
                                             bool admitsClients = true);
// The forwarded packets that the engine's own rules do not admit.
std::vector<FirewallException> meshExceptions();

// A table of iptables or nftables, as far as it matters here.
struct FilterRule {
  enum class Verdict : uint8_t { none, accept, deny, leave, jump };
  Verdict verdict = Verdict::none;  // none if it only counts or logs
  bool isUnconditional = true;
  std::string target = {};     // of a jump
  std::string text = {};       // iptables: the rule after its chain's name; nftables: its comment
  uint64_t handle = 0;         // nftables
  bool admitsClients = false;  // nftables: it accepts connections to published ports
};
struct FilterChain {
  std::optional<Hook> hook;
  bool dropsByPolicy = false;
  std::vector<FilterRule> rules = {};
};
using FilterTable = std::map<std::string, FilterChain>;

// Returns the index of the rule before which `chain` should jump to `ownChain`, which is that of
// the jump itself if that is in a good place. Returns nothing if the chain accepts by default.
// Forwarded packets pass the administrator's rules first, because those may restrict containers.
std::optional<size_t> placeOfJump(const FilterTable& table, const std::string& chain,
                                  const std::string& ownChain);
bool jumpsTo(const FilterRule& rule, const std::string& chain);

}  // namespace overlay
