#pragma once

// An alert, and how alerts are stored. Times are seconds since 1970. Pure.

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/object_kind.h"

namespace alerts {

// What an alert is about. A subject has at most one firing alert.
struct Subject {
  std::string rule;
  std::string object;     // the name of a node, container, service, route, certificate or volume
  std::string node = {};  // its name; empty if the object belongs to no single node

  auto operator<=>(const Subject&) const = default;
};

struct Alert {
  std::string id;
  Subject subject;
  std::string message;
  std::string owner = {};  // the ID of the node that evaluates it; empty for the leader
  int64_t since = 0;
  int64_t resolved = 0;  // 0 while it fires
  // The process that made the last change, and so sends its notification. Empty as long as a
  // silence holds back the first one.
  std::string sender = {};

  bool isFiring() const { return resolved == 0; }
  bool operator==(const Alert&) const = default;
};
using Alerts = std::vector<Alert>;

// Returns whether the subject's node is down, and the rule is not the one that says so.
bool isSuppressed(const Subject& subject, const std::set<std::string>& downNodes);

std::string encodeAlerts(const Alerts& alerts);
// Skips invalid alerts.
Alerts decodeAlerts(std::string_view json);

constexpr catalog::ObjectKind<Alerts> alertsKind(std::string_view prefix) {
  return {prefix,
          [](std::string_view, const auto& stored) {
            return std::optional(decodeAlerts(stored.value));
          },
          encodeAlerts};
}
// One object holds the firing and the recently resolved alerts; see ledger.h.
inline constexpr catalog::ObjectKind<Alerts> ledgerKind = alertsKind("alert/ledger");
// The ledger cannot be changed without a quorum, but objects can be created. So each alert of the
// rule quorum-lost is an object of its own, until the quorum returns.
inline constexpr catalog::ObjectKind<Alerts> outageKind = alertsKind("alert/outage/");

}  // namespace alerts
