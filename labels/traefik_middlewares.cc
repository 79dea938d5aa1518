#include "labels/traefik_middlewares.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/spelling.h"
#include "labels/pattern.h"
#include "labels/quantity.h"
#include "labels/route_rule.h"
#include "labels/text.h"

namespace labels {
namespace {

using std::chrono::milliseconds;

Step stepOf(Step::Kind kind, std::vector<std::string> words) {
  return {kind, std::move(words)};
}

std::string regexOf(LabelGroup& group, const std::string& option) {
  std::string expression = neededText(group, option);
  try {
    Pattern::regex(expression);
  } catch (const BadValue& bad) {
    refuse(group, option, bad);
  }
  return expression;
}

std::string permanence(LabelGroup& group, const std::string& option) {
  return flagOf(group, option) ? "permanent" : "";
}

void readHeaders(LabelGroup& group, Middleware& middleware) {
  const std::pair<std::string, Step::Kind> lists[] = {
      {"headers.customrequestheaders.", Step::Kind::requestHeader},
      {"headers.customresponseheaders.", Step::Kind::responseHeader}};
  for (const auto& [prefix, kind] : lists) {
    std::erase_if(group.options, [&, &prefix = prefix, &kind = kind](const auto& each) {
      if (!each.first.starts_with(prefix)) return false;
      middleware.steps.push_back({kind, {each.first.substr(prefix.size()), each.second}});
      return true;
    });
  }
  auto answer = [&](std::string name, std::string value) {
    middleware.steps.push_back({Step::Kind::responseHeader, {std::move(name), std::move(value)}});
  };
  if (uint64_t seconds = countOf(group, "headers.stsseconds", 0)) {
    std::string value = "max-age=" + std::to_string(seconds);
    if (flagOf(group, "headers.stsincludesubdomains")) value += "; includeSubDomains";
    if (flagOf(group, "headers.stspreload")) value += "; preload";
    answer("Strict-Transport-Security", std::move(value));
  }
  const std::pair<std::string, std::pair<std::string, std::string>> flags[] = {
      {"headers.framedeny", {"X-Frame-Options", "DENY"}},
      {"headers.contenttypenosniff", {"X-Content-Type-Options", "nosniff"}},
      {"headers.browserxssfilter", {"X-XSS-Protection", "1; mode=block"}}};
  for (const auto& [option, header] : flags) {
    if (flagOf(group, option)) answer(header.first, header.second);
  }
  const std::pair<std::string, std::string> texts[] = {
      {"headers.customframeoptionsvalue", "X-Frame-Options"},
      {"headers.contentsecuritypolicy", "Content-Security-Policy"},
      {"headers.referrerpolicy", "Referrer-Policy"},
      {"headers.permissionspolicy", "Permissions-Policy"}};
  for (const auto& [option, header] : texts) {
    if (std::optional<std::string> value = take(group, option)) answer(header, *value);
  }
}

void readBasicAuth(LabelGroup& group, Middleware& middleware) {
  std::string realm = textOf(group, "basicauth.realm");
  Step step{Step::Kind::basicAuth,
            {realm.empty() ? "traefik" : realm, textOf(group, "basicauth.headerfield"),
             flagOf(group, "basicauth.removeheader") ? "" : "keep"}};
  for (const std::string& user : listOf(group, "basicauth.users")) {
    std::string why = whyNotChecked(user);
    if (!why.empty()) step = {Step::Kind::refuse, {labelOf(group, "basicauth.users") + " " + why}};
    if (!why.empty()) break;
    step.words.push_back(user);
  }
  if (take(group, "basicauth.usersfile"))
    step = {Step::Kind::refuse, {labelOf(group, "basicauth.usersfile") + " is not supported"}};
  middleware.steps.push_back(std::move(step));
}

void readAllowed(LabelGroup& group, const std::string& kind, Middleware& middleware) {
  Step step{Step::Kind::allowFrom, listOf(group, kind + ".sourcerange")};
  for (const std::string& each : step.words) {
    try {
      parseRouteRule("ClientIP(`" + each + "`)");
    } catch (const BadValue&) {
      refuse(group, kind + ".sourcerange",
             BadValue{0, shown(each) + " is neither an address nor a subnet"});
    }
  }
  bool asksMore = std::any_of(group.options.begin(), group.options.end(),
                              [&](const auto& each) { return each.first.starts_with(kind); });
  if (asksMore)
    step = {Step::Kind::refuse, {group.label + "." + kind + " supports only sourcerange"}};
  middleware.steps.push_back(std::move(step));
}

std::string listed(const std::vector<std::string>& names) {
  std::string all;
  for (const std::string& each : names) all.append(all.empty() ? "" : ",").append(each);
  return all;
}

// Its address is SCHEME://HOST[:PORT][/PATH].
void readForwardAuth(LabelGroup& group, Middleware& middleware) {
  const std::string of = "forwardauth.", address = neededText(group, of + "address");
  bool isTls = address.starts_with("https://");
  std::string rest = address.substr(std::min(address.size(), size_t{isTls ? 8u : 7u}));
  size_t end = std::min(rest.find_first_of("/?"), rest.size());
  std::string host = rest.substr(0, end), path = rest.substr(end), port = isTls ? "443" : "80";
  if (size_t colon = host.find(':'); colon != host.npos) {
    port = host.substr(colon + 1);
    host.resize(colon);
  }
  std::optional<uint64_t> number = parseCount(port);
  bool isRead = (isTls || address.starts_with("http://")) && !host.empty() && number &&
                *number - 1 < UINT16_MAX && address.find(' ') == address.npos;
  if (!isRead)
    refuse(group, of + "address",
           BadValue{0, shown(address) + " is not a URL, such as http://auth:9091/verify"});
  if (!path.starts_with('/')) path.insert(0, 1, '/');
  std::string told = listed(listOf(group, of + "authrequestheaders")),
              kept = listed(listOf(group, of + "authresponseheaders"));
  middleware.steps.push_back({Step::Kind::forwardAuth,
                              {isTls ? "https" : "http", std::move(host), std::to_string(*number),
                               std::move(path), std::move(told), std::move(kept)}});
  // Whom to believe about clients is the setting lb_trusted_proxies's to say, and who takes part in
  // the cluster's networks is who he says.
  take(group, of + "trustforwardheader");
  take(group, of + "tls.insecureskipverify");
  if (take(group, of + "authresponseheadersregex"))
    middleware.steps.push_back(
        {Step::Kind::refuse,
         {labelOf(group, of + "authresponseheadersregex") + " is not supported"}});
}

// Whose absence would let in who is to stay outside.
bool guards(std::string_view kind) {
  static const std::set<std::string_view> all = {"digestauth", "plugin", "passtlsclientcert"};
  return all.contains(kind);
}

// Returns the type of middleware for access control that an unknown one resembles, if any.
std::string guardMeantBy(const std::string& kind) {
  if (kind == "basic" || kind == "auth") return "basicauth";
  return base::nearest(
      kind, {"basicauth", "chain", "digestauth", "forwardauth", "ipallowlist", "ipwhitelist"});
}

}  // namespace

std::string ownName(std::string_view name) {
  size_t at = name.find('@');
  const bool isOfLabels =
      at == name.npos || name.substr(at) == "@docker" || name.substr(at) == "@swarm";
  return std::string(isOfLabels ? name.substr(0, at) : name);
}

void tellOfRest(const LabelGroup& group, Routes& routes) {
  for (const auto& [option, value] : group.options)
    routes.warnings.push_back(labelOf(group, option) + ": has no effect");
}

std::string whyNotChecked(std::string_view user) {
  size_t colon = user.find(':');
  if (colon == user.npos || colon == 0 || user.find_first_of(" \t") != user.npos)
    return "has a user that does not have the form NAME:HASH";
  std::string_view hash = user.substr(colon + 1);
  for (std::string_view known : {"$2y$", "$2a$", "$2b$", "$5$", "$6$", "$1$"}) {
    if (hash.starts_with(known)) return {};
  }
  return "has a hash for " + std::string(user.substr(0, colon)) +
         " that HAProxy cannot verify; generate it with \"htpasswd -nB NAME\"";
}

Middleware readMiddleware(LabelGroup group, Routes& routes) {
  using Kind = Step::Kind;
  Middleware middleware;
  middleware.name = group.name;
  std::set<std::string> kinds;
  for (const auto& [option, value] : group.options)
    kinds.insert(option.substr(0, option.find('.')));
  auto add = [&](Kind kind, std::vector<std::string> words) {
    middleware.steps.push_back(stepOf(kind, std::move(words)));
  };
  for (const std::string& kind : kinds) {
    const std::string of = kind + ".";
    if (kind == "redirectscheme") {
      add(Kind::redirectScheme, {neededText(group, of + "scheme"), textOf(group, of + "port"),
                                 permanence(group, of + "permanent")});
    } else if (kind == "redirectregex") {
      add(Kind::redirectRegex, {regexOf(group, of + "regex"), neededText(group, of + "replacement"),
                                permanence(group, of + "permanent")});
    } else if (kind == "stripprefix") {
      add(Kind::stripPrefix, listOf(group, of + "prefixes"));
      take(group, of + "forceslash");
    } else if (kind == "addprefix") {
      add(Kind::addPrefix, {neededText(group, of + "prefix")});
    } else if (kind == "replacepath") {
      add(Kind::replacePath, {neededText(group, of + "path")});
    } else if (kind == "replacepathregex") {
      add(Kind::replacePathRegex,
          {regexOf(group, of + "regex"), textOf(group, of + "replacement")});
    } else if (kind == "headers") {
      readHeaders(group, middleware);
    } else if (kind == "basicauth") {
      readBasicAuth(group, middleware);
    } else if (kind == "forwardauth") {
      readForwardAuth(group, middleware);
    } else if (kind == "ipallowlist" || kind == "ipwhitelist") {
      readAllowed(group, kind, middleware);
    } else if (kind == "ratelimit") {
      uint64_t average = countOf(group, of + "average", 0);
      milliseconds period = timeOf(group, of + "period", milliseconds(1'000));
      uint64_t burst = countOf(group, of + "burst", 1);
      if (average)
        add(Kind::rateLimit,
            {std::to_string(average), std::to_string(period.count()), std::to_string(burst)});
    } else if (kind == "buffering") {
      if (uint64_t most = countOf(group, of + "maxrequestbodybytes", 0))
        add(Kind::maxBody, {std::to_string(most)});
    } else if (kind == "compress") {
      if (flagOf(group, kind, true)) add(Kind::compress, {});
    } else if (kind == "retry") {
      add(Kind::retry, {std::to_string(countOf(group, of + "attempts", 1))});
    } else if (kind == "chain") {
      for (const std::string& each : listOf(group, of + "middlewares"))
        middleware.chained.push_back(ownName(each));
      // A chain often has a guard among its members.
      if (middleware.chained.empty())
        add(Kind::refuse, {group.label + ".chain.middlewares is missing", "mistake"});
    } else if (guards(kind)) {
      add(Kind::refuse, {group.label + "." + kind + " is not supported"});
    } else if (const std::string meant = guardMeantBy(kind); !meant.empty()) {
      add(Kind::refuse,
          {(group.label + "." + kind).append(" is unknown; did you mean ").append(meant),
           "mistake"});
    }
  }
  tellOfRest(group, routes);
  return middleware;
}

}  // namespace labels
