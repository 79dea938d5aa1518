#include "overlay/kernel/tunnel.h"

#include <cstdio>
#include <type_traits>

namespace overlay {
namespace {

// What one has that is not there any more, and what it lacks, or has otherwise.
template <class Key, class Value, class Lost, class New>
void compare(const std::map<Key, Value>& before, const std::map<Key, Value>& now, Lost lost,
             New added) {
  for (const auto& [key, value] : before) {
    if (!now.contains(key)) lost(key, value);
  }
  for (const auto& [key, value] : now) {
    auto same = before.find(key);
    if (same == before.end() || same->second != value) added(key, value);
  }
}

}  // namespace

Mac macOf(const Address& address) {
  Mac mac{0x02, 0x42};
  for (int i = 0; i < 4; i++) mac[2 + i] = static_cast<uint8_t>(address.number >> (24 - 8 * i));
  return mac;
}

std::string textOf(const Mac& mac) {
  char text[18];
  std::snprintf(text, sizeof text, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3],
                mac[4], mac[5]);
  return text;
}

std::optional<Mac> parseMac(const std::string& text) {
  std::array<unsigned, 6> bytes{};
  int end = 0;
  int read = std::sscanf(text.c_str(), "%2x:%2x:%2x:%2x:%2x:%2x%n", &bytes[0], &bytes[1], &bytes[2],
                         &bytes[3], &bytes[4], &bytes[5], &end);
  if (read != 6 || static_cast<size_t>(end) != text.size()) return std::nullopt;
  Mac mac{};
  for (size_t i = 0; i < mac.size(); i++) mac[i] = static_cast<uint8_t>(bytes[i]);
  return mac[0] & 1 ? std::nullopt : std::optional(mac);
}

bool TunnelChanges::none() const {
  return removed.empty() && made.empty() && lostHosts.empty() && lostAnswers.empty() &&
         hosts.empty() && answers.empty();
}

TunnelChanges changesBetween(const Tunnels& present, const Tunnels& wanted) {
  TunnelChanges changes;
  const Tunnel nothing;
  auto isSame = [](const Tunnels& in, const std::string& name, const TunnelDevice& device) {
    auto found = in.find(name);
    return found != in.end() && static_cast<const TunnelDevice&>(found->second) == device;
  };
  for (const auto& [name, tunnel] : present) {
    if (!isSame(wanted, name, tunnel)) changes.removed.push_back(name);
  }
  for (const auto& [name, tunnel] : wanted) {
    bool isThere = isSame(present, name, tunnel);
    if (!isThere) changes.made.emplace(name, tunnel);
    const Tunnel& before = isThere ? present.at(name) : nothing;
    auto into = [&name](std::vector<TunnelChanges::Entry>& list) {
      return [&name, &list](const auto& one, const auto& other) {
        if constexpr (std::is_same_v<std::decay_t<decltype(one)>, Mac>) {
          list.push_back({name, one, other});
        } else {
          list.push_back({name, other, one});
        }
      };
    };
    compare(before.hosts, tunnel.hosts, into(changes.lostHosts), into(changes.hosts));
    compare(before.answers, tunnel.answers, into(changes.lostAnswers), into(changes.answers));
  }
  return changes;
}

TunnelChanges withoutLosses(TunnelChanges changes) {
  for (const std::string& each : changes.removed) {
    auto isOfIt = [&each](const TunnelChanges::Entry& entry) { return entry.device == each; };
    changes.made.erase(each);
    std::erase_if(changes.hosts, isOfIt);
    std::erase_if(changes.answers, isOfIt);
  }
  changes.removed.clear();
  changes.lostHosts.clear();
  changes.lostAnswers.clear();
  return changes;
}

}  // namespace overlay
