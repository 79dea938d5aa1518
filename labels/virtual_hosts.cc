#include "labels/virtual_hosts.h"

#include <map>
#include <optional>
#include <utility>

#include "base/yaml_tree.h"
#include "labels/pattern.h"
#include "labels/quantity.h"
#include "labels/route_rule.h"
#include "labels/text.h"
#include "labels/words.h"

namespace labels {
namespace {

class Variables {
 public:
  explicit Variables(const std::vector<std::string>& env) {
    for (const std::string& each : env) {
      size_t equals = each.find('=');
      if (equals != each.npos) values_[each.substr(0, equals)] = each.substr(equals + 1);
    }
  }
  // Empty if it is not there.
  std::string whole(const char* name) const {
    auto found = values_.find(name);
    return found == values_.end() ? std::string() : found->second;
  }
  std::string operator()(const char* name) const { return std::string(trimmed(whole(name))); }

 private:
  std::map<std::string, std::string> values_;
};

// What is asked for below a path of a host.
struct VirtualPath {
  std::string host, path = "/", destination;
  uint16_t port = 0;
};

uint16_t portFrom(const std::string& text, const RouteSource& source) {
  std::optional<uint64_t> port = parseCount(text);
  if (port && *port > 0 && *port < 65'536) return static_cast<uint16_t>(*port);
  return source.tcpPorts.size() == 1 ? source.tcpPorts.front() : 80;
}

// A map from hosts to paths, and from these to where they lead:
//   a.example: {"/": {port: 80}, "/api": {port: 81, dest: "/"}}
std::vector<VirtualPath> pathsInYaml(const std::string& yaml, const RouteSource& source,
                                     Routes& routes) {
  std::vector<VirtualPath> paths;
  std::optional<base::YamlNode> tree = base::parseYamlTree(yaml);
  if (!tree || tree->kind != base::YamlNode::Kind::map) {
    routes.warnings.emplace_back("VIRTUAL_HOST_MULTIPORTS: is not a YAML map from hosts to paths");
    return paths;
  }
  for (const base::YamlNode& host : tree->items) {
    for (const base::YamlNode& path : host.items) {
      VirtualPath found{host.key, path.key, {}, portFrom("", source)};
      for (const base::YamlNode& each : path.items) {
        if (each.key == "port") found.port = portFrom(each.text, source);
        if (each.key == "dest") found.destination = each.text;
      }
      paths.push_back(std::move(found));
    }
    if (host.items.empty()) paths.push_back({host.key, "/", {}, portFrom("", source)});
  }
  return paths;
}

std::vector<VirtualPath> pathsIn(const Variables& given, const RouteSource& source,
                                 Routes& routes) {
  std::string yaml = given.whole("VIRTUAL_HOST_MULTIPORTS");
  if (!yaml.empty()) return pathsInYaml(yaml, source, routes);  // instead of the others
  std::vector<VirtualPath> paths;
  std::string hosts = given("VIRTUAL_HOST");
  for (const Part& host : parts(hosts)) {
    if (host.text.empty()) continue;
    VirtualPath found{std::string(host.text), given("VIRTUAL_PATH"), given("VIRTUAL_DEST"),
                      portFrom(given("VIRTUAL_PORT"), source)};
    if (found.path.empty()) found.path = "/";
    paths.push_back(std::move(found));
  }
  return paths;
}

Matcher virtualHost(const std::string& host) {
  if (!host.starts_with('~')) return hostMatcher(host, 0, true);
  std::string expression = host.substr(1);
  if (hasControls(expression)) throw BadValue{0, "contains control characters"};
  Pattern::regex(expression, 0);
  return {Matcher::Kind::host, std::move(expression), {}, true};
}

}  // namespace

void readVirtualHosts(const RouteSource& source, Routes& routes) {
  const Variables given(source.env);
  std::string method = given("HTTPS_METHOD"), scheme = given("VIRTUAL_PROTO");
  RoutedService service;
  if (scheme == "https" || scheme == "grpcs") service.scheme = "https";
  if (scheme == "grpc") service.scheme = "h2c";
  if (!given("SSL_POLICY").empty()) routes.warnings.emplace_back("SSL_POLICY: has no effect");
  if (scheme == "uwsgi" || scheme == "fastcgi")
    routes.warnings.push_back("VIRTUAL_PROTO: " + scheme +
                              " is not supported; requests are sent over HTTP");
  for (const VirtualPath& each : pathsIn(given, source, routes)) {
    const std::string& path = each.path;
    Router router;
    // All containers of a host and a path share its requests.
    router.name = router.service = each.host + path;
    router.rule = "VIRTUAL_HOST=" + each.host;
    router.certificate = given("CERT_NAME");
    Matcher matcher;
    try {
      if (hasControls(path) || hasControls(each.destination))
        throw BadValue{0, "a path contains control characters"};
      matcher = virtualHost(each.host);
      Condition both = parseRouteRule("PathPrefix(`" + path + "`)").front();
      both.insert(both.begin(), matcher);
      router.any.push_back(std::move(both));
    } catch (const BadValue& bad) {
      routes.warnings.push_back("VIRTUAL_HOST: " + bad.what);
      continue;
    }
    // Exact names come before wildcards, these before expressions, and long paths before short.
    int64_t rank = !matcher.isRegex ? 2 : (each.host.starts_with('~') ? 0 : 1);
    router.priority = rank * 10'000 + static_cast<int64_t>(each.host.size() + path.size());
    router.entries = {"web", "websecure"};
    if (method == "nohttps") router.entries = {"web"};
    if (method == "nohttp") router.entries = {"websecure"};
    router.prefersTls = method.empty() || method == "redirect";
    Middleware middleware{router.name, {}};
    std::string there = each.destination;
    if (!there.empty() && path != "/") {
      middleware.steps.push_back({Step::Kind::stripPrefix, {path}});
      if (there.ends_with('/')) there.pop_back();
      if (!there.empty()) middleware.steps.push_back({Step::Kind::addPrefix, {there}});
    }
    if (given("NETWORK_ACCESS") == "internal")
      middleware.steps.push_back(
          {Step::Kind::allowFrom,
           {"127.0.0.0/8", "10.0.0.0/8", "192.168.0.0/16", "172.16.0.0/12", "fc00::/7"}});
    if (!middleware.steps.empty()) {
      router.middlewares.push_back(middleware.name);
      routes.middlewares.push_back(std::move(middleware));
    }
    service.name = router.name;
    service.port = each.port;
    routes.services.push_back(service);
    routes.routers.push_back(std::move(router));
  }
}

}  // namespace labels
