#pragma once

// Applies the options of io.drover.lb.NAME to the container's Traefik router with that name.
// Internal to the parser of those labels.

#include <map>
#include <string>

#include "labels/asked_route.h"

namespace labels {

bool isTraefikRouter(const Router& router, const std::string& name);

// A router with the same rule is the named one's twin for another entry point, and must not be a
// way around the guards, unless it has guards under its own name.
void guardTraefikRouter(const std::string& name, const std::map<std::string, Asked>& byName,
                        const std::string& label, Routes& routes);

// The labels also show the routers that traefik.enable=false turns off.
bool hasRouterLabels(const std::string& name, const Labels& labels);

// Traefik has no labels for timeouts, so ours also apply to its router of the same name.
void limitTraefikRouter(const std::string& name, const std::string& label,
                        const RoutedService& limits, Routes& routes);

}  // namespace labels
