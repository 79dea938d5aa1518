#pragma once

// A notification target: a hook with a URL that is stored once for the whole cluster. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "clients/api/alerts.h"
#include "cluster/catalog/object_kind.h"
#include "workloads/hooks/hook.h"

namespace hooks {

struct Target {
  std::string name;
  std::string url;  // a secret
  std::string format;
  std::vector<std::string> events;  // never empty
  std::string from;                 // the addresses, with the format mail
  std::vector<std::string> recipients;

  bool operator==(const Target&) const = default;
};

// A failure quotes nothing of the URL.
base::Result<Target> parseTarget(const api::NewNotificationTarget& request);
// Unlike parseTarget(), accepts the events and formats of later releases.
std::optional<Target> decodeTarget(std::string_view json);
std::string encodeTarget(const Target& target);
// Returns the target with only the scheme and the host of its URL.
api::NotificationTarget shownTarget(const Target& target);
Hook hookOf(const Target& target);

inline constexpr catalog::ObjectKind<Target> targetKind{
    "notification/",
    [](std::string_view, const auto& stored) { return decodeTarget(stored.value); }, encodeTarget,
    true};

}  // namespace hooks
