#include "ingress/routing/preview_isolation.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "labels/preview_label.h"
#include "labels/text.h"

namespace ingress {
namespace {

using MiddlewareNames = std::set<std::string, std::less<>>;

const std::string* previewOf(const Served& served) {
  return served.facts ? catalog::findLabel(served.facts->labels, labels::previewLabel) : nullptr;
}

// Sign-in servers use such headers to tell who the visitor is. Others can hold a token or a
// password.
bool namesVisitor(const labels::Part& header) {
  const std::string name = labels::lowered(header.text);
  return std::ranges::any_of(
      std::to_array<std::string_view>({"-user", "-username", "-name", "-email", "-groups", "-uid"}),
      [&name](std::string_view each) { return name.ends_with(each); });
}

bool addsToRequest(const labels::Step& step) {
  using enum labels::Step::Kind;
  if (step.kind == forwardAuth)
    return !step.words[5].empty() &&
           !std::ranges::all_of(labels::parts(step.words[5]), namesVisitor);
  return (step.kind == requestHeader && !step.words[1].empty()) || step.kind == addPrefix ||
         step.kind == replacePath || step.kind == replacePathRegex;
}

// A name can get further suffixes later, and a reference can anticipate them.
bool meansOneOf(const MiddlewareNames& names, std::string_view reference) {
  for (size_t end = reference.find('@'); end != reference.npos;
       end = reference.find('@', end + 1)) {
    if (names.contains(reference.substr(0, end))) return true;
  }
  return names.contains(reference);
}

// Includes the chains that lead to one.
MiddlewareNames middlewaresThatAdd(const AllServed& all) {
  MiddlewareNames names;
  const auto isKnown = [&names](const std::string& each) { return meansOneOf(names, each); };
  size_t known = 0;
  do {
    known = names.size();
    for (const auto& [id, served] : all) {
      for (const labels::Middleware& each : served.routes.middlewares) {
        if (std::ranges::any_of(each.steps, addsToRequest) ||
            std::ranges::any_of(each.chained, isKnown))
          names.insert(each.name);
      }
    }
  } while (names.size() > known);
  return names;
}

labels::Middleware rejectionFor(const std::string& reference, std::string name) {
  return {std::move(name),
          {{labels::Step::Kind::refuse,
            {"middleware " + reference +
                 " of another application adds to requests, and a preview must not see that; "
                 "use another middleware for previews",
             "mistake"}}}};
}

std::set<std::string> hostsOutsidePreviews(const AllServed& all) {
  std::set<std::string> hosts;
  for (const auto& [id, served] : all) {
    if (previewOf(served)) continue;
    for (const labels::Router& router : served.routes.routers) {
      for (const labels::Condition& each : router.any) hosts.insert(exactHost(each));
    }
  }
  return hosts;
}

void removeForeignRouters(Served& preview, const std::set<std::string>& takenHosts) {
  labels::Routes& routes = preview.routes;
  const std::string* accepted =
      catalog::findLabel(preview.facts->labels, labels::previewHostsLabel);
  const auto isOwnHost = [&](const labels::Condition& condition) {
    const std::string host = exactHost(condition);
    return accepted && !host.empty() && !takenHosts.contains(host) &&
           std::ranges::contains(labels::parts(*accepted), host, &labels::Part::text);
  };
  std::erase_if(routes.routers, [&](const labels::Router& router) {
    if (!router.isUdp && std::ranges::all_of(router.any, isOwnHost)) return false;
    routes.warnings.push_back("route " + router.name +
                              " is ignored, because a preview needs an exact host of its own");
    return true;
  });
}

void resolveMiddlewares(labels::Routes& routes, const std::string& suffix,
                        const MiddlewareNames& ofPreviews, const MiddlewareNames& adding) {
  std::map<std::string, std::string> rejected;  // the references, by their new names
  const auto resolve = [&](std::vector<std::string>& references) {
    for (std::string& each : references) {
      if (each.ends_with(suffix) && ofPreviews.contains(each)) continue;
      const bool isOfSibling = ofPreviews.contains(each + suffix);
      if (!isOfSibling && !meansOneOf(adding, each)) continue;
      if (!isOfSibling) rejected[each + suffix] = each;
      each += suffix;
    }
  };
  for (labels::Router& each : routes.routers) resolve(each.middlewares);
  for (labels::Middleware& each : routes.middlewares) resolve(each.chained);
  for (const auto& [name, reference] : rejected)
    routes.middlewares.push_back(rejectionFor(reference, name));
}

}  // namespace

void isolatePreviews(AllServed& all) {
  std::vector<Served*> previews;
  MiddlewareNames ofPreviews;
  for (auto& [id, served] : all) {
    if (!previewOf(served)) continue;
    previews.push_back(&served);
    for (const labels::Middleware& each : served.routes.middlewares) ofPreviews.insert(each.name);
  }
  if (previews.empty()) return;
  const std::set<std::string> takenHosts = hostsOutsidePreviews(all);
  const MiddlewareNames adding = middlewaresThatAdd(all);
  for (Served* each : previews) {
    if (!each->labeled) each->labeled = each->routes;
    removeForeignRouters(*each, takenHosts);
    resolveMiddlewares(each->routes, "@" + *previewOf(*each), ofPreviews, adding);
  }
}

}  // namespace ingress
