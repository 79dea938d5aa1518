#include "ingress/routing/route_entries.h"

#include <algorithm>
#include <optional>

namespace ingress {
namespace {

bool fits(const Entry& entry, const labels::Router& router) {
  using enum Entry::Kind;
  if (router.isUdp) return entry.kind == udp;
  if (router.isTcp) return entry.kind == tcp || (entry.kind == tls && router.isTls);
  // Clear text is no answer for who asks for https, but https is one for who does not.
  return entry.kind == tls || (entry.kind == http && !router.isTls);
}

}  // namespace

const Entry* entryNamed(std::vector<Entry>& entries, const std::string& name) {
  auto found = std::find_if(entries.begin(), entries.end(),
                            [&](const Entry& each) { return each.name == name; });
  if (found != entries.end()) return &*found;
  // Traefik has no fixed names, and files use these for the ports 80 and 443.
  const bool isPlain = name == "web" || name == "http" || name == "web-insecure";
  if (isPlain || name == "websecure" || name == "web-secure" || name == "https") {
    const Entry::Kind kind = isPlain ? Entry::Kind::http : Entry::Kind::tls;
    found = std::ranges::find(entries, kind, &Entry::kind);
    // An entry that another route named by its port is not one of the configured ones.
    return found == entries.end() || entryAtPort(found->name) ? nullptr : &*found;
  }
  std::optional<Entry> asked = entryAtPort(name);
  if (!asked) return nullptr;
  found = std::find_if(entries.begin(), entries.end(),
                       [&](const Entry& each) { return each.collidesWith(*asked); });
  return found == entries.end() ? &entries.emplace_back(*asked) : &*found;
}

void chooseEntries(const std::vector<Entry>& configured, std::vector<Entry>& known, Route& route) {
  const labels::Router& router = route.router;
  std::string why;
  bool isMissing = false;
  for (const std::string& name : router.entries) {
    const Entry* entry = entryNamed(known, name);
    if (!entry) why = "there is no entrypoint " + name + " (setting lb_entrypoints)";
    const bool isUsable = entry && fits(*entry, router) &&
                          (entry->kind == Entry::Kind::tls || !name.ends_with("/tls"));
    if (entry && !isUsable) why = "entrypoint " + name + " has a different protocol";
    if (!isUsable) isMissing = !entry;
    if (isUsable && !std::ranges::contains(route.entries, *entry)) route.entries.push_back(*entry);
  }
  if (router.entries.empty() && (router.isUdp || (router.isTcp && !router.isTls))) {
    why = "a TCP or UDP router must specify its entrypoint";
  } else if (router.entries.empty()) {
    Entry::Kind wanted = router.isTls ? Entry::Kind::tls : Entry::Kind::http;
    auto found = std::find_if(configured.begin(), configured.end(),
                              [&](const Entry& each) { return each.kind == wanted; });
    if (found != configured.end()) route.entries.push_back(*found);
    why = router.isTls ? "there is no entrypoint for https" : "there is no entrypoint for http";
    isMissing = true;
  }
  if (!route.entries.empty() || !route.problem.empty()) return;
  route.problem = why;
  route.lacksEntry = isMissing;
}

void dropPublishedEntries(const std::set<uint16_t>& published, Route& route) {
  if (route.entries.empty()) return;
  std::string why;
  std::erase_if(route.entries, [&](const Entry& each) {
    bool isTaken = !route.router.isUdp && published.contains(each.port);
    if (isTaken)
      why = "port " + std::to_string(each.port) + " is published by a container or service";
    return isTaken;
  });
  route.hasOtherProxy = route.entries.empty();
  if (route.entries.empty() && route.problem.empty()) route.problem = why;
}

}  // namespace ingress
