#pragma once

// What each route takes from a non-admin. A route that is missing here is refused. Pure.

#include <span>
#include <string_view>

#include "access/allowlist/requests.h"

namespace proxy {

struct GuardedRoute {
  enum class Content {
    checked,  // by the allow-list for `body`
    upload,   // an archive, which is passed on as it comes
    handled,  // droverd's handler parses and judges it, and no engine receives it
  };
  // The object in the path that must not be protected.
  enum class Target { none, container, exec, network, volume, service, task };
  // When the response is blanked for members and owners. It always is for the other roles.
  enum class Secrets { none, inLabels, ofImage, ofContainer, ofServices, ofConfigs, ofVolumes };

  std::string_view method;
  std::string_view pattern;
  std::string_view parameters = {};  // separated by spaces; "*" if only droverd reads them
  Target target = Target::none;
  allowlist::Body body = allowlist::Body::none;
  Content content = Content::checked;
  Secrets secrets = Secrets::none;
};

std::span<const GuardedRoute> guardedRoutes();
// Returns nullptr for a route that non-admins cannot use.
const GuardedRoute* findGuardedRoute(std::string_view method, std::string_view pattern);

}  // namespace proxy
