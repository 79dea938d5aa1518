#pragma once

// The options of one io.drover.lb.NAME. Internal to the parser of those labels.

#include <algorithm>
#include <string>
#include <vector>

#include "labels/routes.h"

namespace labels {

// What one NAME asks for, as it is read option by option.
struct Asked {
  std::vector<Condition> hosts, paths;
  std::string rule;
  std::string told;  // the options that say which requests are meant, for people
  std::vector<std::string> prefixes;
  bool strips = false, redirects = false;
  bool isRoute = false;  // it has an option that a Traefik router cannot take
  Router router;
  RoutedService service;
  Middleware middleware;

  bool namesHostOrEntry() const {
    return !hosts.empty() || !rule.empty() || !router.entries.empty();
  }
  bool hasGuard() const {
    return std::ranges::any_of(middleware.steps,
                               [](const Step& each) { return each.kind != Step::Kind::rateLimit; });
  }
  // A guard is applied even if other options cannot be.
  bool fitsTraefikRouter() const {
    return !isRoute || (hasGuard() && !namesHostOrEntry() && paths.empty());
  }
};

}  // namespace labels
