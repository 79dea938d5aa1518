#include "labels/rancher_balancer.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/json.h"
#include "docker/pseudo_image.h"
#include "labels/expression.h"
#include "labels/identity.h"
#include "labels/quantity.h"
#include "labels/route_rule.h"
#include "labels/words.h"

namespace labels {
namespace {

constexpr const char* portsLabel = "io.rancher.lb_service.ports";  // "80:8080,443:8080"
constexpr const char* linksLabel = "io.rancher.lb_service.links";  // "shop/web,db-1"
constexpr const char* configLabel = "io.rancher.lb_config";
constexpr size_t maxPortRules = 1'000;

// One element of lb_config.port_rules.
struct PortRule {
  uint16_t source = 0, target = 0;
  std::string protocol, host, path, service, selector;
  uint64_t priority = 0, weight = 1;
};

std::string withCommas(const std::set<std::string>& all) {
  std::string text;
  for (const std::string& each : all) text.append(text.empty() ? "" : ",").append(each);
  return text;
}

// Compose links the containers that a service has just now; what is meant is the service.
std::set<std::string> linkedBy(const docker::CreateRequest& request, bool withProject) {
  std::vector<docker::Link> links;
  for (const std::string& each : request.links()) {
    if (std::optional<docker::Link> link = docker::parseLink(each)) links.push_back(*link);
  }
  for (const auto& [network, endpoint] : request.endpoints()) {
    for (docker::Link& each : docker::linksOf(endpoint)) links.push_back(std::move(each));
  }
  const docker::LabelPairs given = request.labels();
  const std::string project = identityOf({given.begin(), given.end()}).project;
  const RE2 ofProject(RE2::QuoteMeta(project) + R"([-_](.+)[-_]\d+)", RE2::Quiet);
  std::set<std::string> names;
  for (const docker::Link& each : links) {
    std::string service;
    bool isService = RE2::FullMatch(each.container, ofProject, &service);
    names.insert(isService ? (withProject ? project + "/" : "") + service : each.container);
  }
  return names;
}

uint16_t portNumber(std::string_view text) {
  std::optional<uint64_t> port = parseCount(text);
  if (!port || *port - 1 >= UINT16_MAX) throw BadValue{0, shown(text) + " is not a port"};
  return static_cast<uint16_t>(*port);
}

// Those with a priority first, the lowest before; then who says more about a request.
int64_t precedence(const PortRule& rule) {
  if (rule.priority)
    return 900'000 - static_cast<int64_t>(std::min<uint64_t>(rule.priority, 800'000));
  int64_t byHost = rule.host.empty() ? 1 : (rule.host.find('*') == rule.host.npos ? 5 : 3);
  return 10'000 * (byHost + !rule.path.empty()) + static_cast<int64_t>(rule.path.size());
}

class BalancerReader {
 public:
  BalancerReader(const RouteSource& source, Routes& routes)
      : labels_(source.labels),
        routes_(routes),
        identity_(identityOf(labels_)),
        name_(identity_.fullService().empty() ? source.name : identity_.fullService()) {}

  void read() {
    try {
      readOptions();
      labels_.contains(configLabel) ? readConfig() : readLinks();
      for (const PortRule& each : rules_) addRoute(each);
    } catch (const BadValue& bad) {
      throw Problem{label_, 0, bad.what, bad.nearest};
    }
  }

 private:
  // Empty if there is none. What is wrong from now on is said of this label.
  std::string_view valueOf(const std::string& label) {
    auto found = labels_.find(label);
    if (found == labels_.end()) return {};
    label_ = label;
    return found->second;
  }

  void readOptions() {
    for (const Part& each : givenParts(valueOf(portsLabel)))
      published_[portNumber(each.text.substr(0, each.text.find(':')))] =
          portNumber(each.text.substr(each.text.find(':') + 1));
    for (const Part& each : givenParts(valueOf("io.rancher.loadbalancer.ssl.ports")))
      secure_.insert(portNumber(each.text));
    for (const Part& each : givenParts(valueOf("io.rancher.loadbalancer.proxy-protocol.ports")))
      proxied_.insert(portNumber(each.text));
    shared_.locality = chosen<Locality>(valueOf("io.rancher.lb_service.target"), "target",
                                        {{"any", Locality::any},
                                         {"prefer-local", Locality::preferLocal},
                                         {"only-local", Locality::onlyLocal},
                                         {"", Locality::any}});
    for (const char* each :
         {"io.rancher.lb_service.cert_dir", "io.rancher.lb_service.default_cert_dir"}) {
      if (labels_.contains(each))
        routes_.warnings.push_back(
            std::string(each) +
            ": has no effect; use \"docker drover cert add\" or the setting balance_certificates");
    }
    if (published_.empty())
      routes_.warnings.emplace_back(
          "a load balancer without published ports has no effect; containers find services by "
          "name");
  }

  void addRule(PortRule rule) {
    if (rules_.size() == maxPortRules) throw BadValue{0, "expands to more than 1000 rules"};
    if (hasControls(rule.host + rule.path)) throw BadValue{0, "contains control characters"};
    rules_.push_back(std::move(rule));
  }

  void readConfig() {
    const rapidjson::Document config = base::parseJson(valueOf(configLabel));
    const rapidjson::Value* all = base::member(config, "port_rules");
    if (!all || !all->IsArray()) throw BadValue{0, "is not a JSON object with port_rules"};
    for (const rapidjson::Value& each : all->GetArray()) {
      auto text = [&](const char* name) { return std::string(base::text(each, name)); };
      auto port = [&](const char* name) {
        return portNumber(std::to_string(base::number(each, name)));
      };
      std::string service = text("service");
      if (!service.empty() && service.find('/') == service.npos)
        service = identity_.project + "/" + service;
      addRule(
          {port("source_port"),
           port(base::member(each, "target_port") ? "target_port" : "source_port"),
           text("protocol"), text("hostname"), text("path"),
           service.empty() ? text("container") : service, text("selector"),
           base::number(each, "priority"),
           base::member(each, "weight") ? std::min(base::number(each, "weight"), maxWeight) : 1});
    }
    if (const rapidjson::Value* sticky = base::member(config, "stickiness_policy")) {
      shared_.cookie.name = base::text(*sticky, "cookie");
      shared_.cookie.domain = base::text(*sticky, "domain");
      if (hasControls(shared_.cookie.name + shared_.cookie.domain))
        throw BadValue{0, "contains control characters"};
    }
    // Such lines may guard access.
    if (base::member(config, "config"))
      throw BadValue{0, "config: custom HAProxy configuration is not supported"};
  }

  // Every link at every port, unless a label says [HOST][:PORT][/PATH][=PORT] for it.
  void readLinks() {
    static const RE2 form(R"((?:([^\d:/=][^:/=]*))?:?(\d*)(/[^=]*)?(?:=(\d+))?)");
    const std::string prefix = "io.rancher.loadbalancer.target.";
    for (const std::string& link : givenNames(valueOf(linksLabel))) {
      std::string label =
          prefix + (labels_.contains(prefix + link) ? link : link.substr(link.find('/') + 1));
      std::vector<std::string> asked = givenNames(valueOf(label));
      if (asked.empty()) asked.emplace_back();
      for (const std::string& each : asked) {
        std::string host, only, path, to;
        if (!RE2::FullMatch(parseCount(each) ? "=" + each : each, form, &host, &only, &path, &to))
          throw BadValue{0, shown(each) + " does not have the form HOST:PORT/PATH=PORT"};
        for (const auto& [source, target] : published_) {
          if (only.empty() || portNumber(only) == source)
            addRule({source, to.empty() ? target : portNumber(to), "", host, path, link, ""});
        }
      }
    }
    // Clients do not tell "81:80/tcp" from "81:80". Where no request is looked at, TCP does for
    // both.
    std::set<uint16_t> http{80};
    for (const PortRule& each : rules_) {
      if (!each.host.empty() || !each.path.empty()) http.insert(each.source);
    }
    for (PortRule& each : rules_)
      each.protocol =
          secure_.contains(each.source) ? "https" : (http.contains(each.source) ? "http" : "tcp");
  }

  Router routerOf(const PortRule& rule) const {
    const std::string port = std::to_string(rule.source);
    const auto kind =
        chosen<std::string>(rule.protocol.empty() ? "http" : rule.protocol, "protocol",
                            {{"http", ""},
                             {"https", "/tls"},
                             {"tcp", "/tcp"},
                             {"tls", "/tcp"},
                             {"sni", "/tcp"},
                             {"udp", "/udp"}});
    Router router;
    router.rule = rule.host + ":" + port + rule.path;
    router.isTcp = kind == "/tcp";
    router.isUdp = kind == "/udp";
    router.name = router.service = name_ + " " + router.rule + (router.isUdp ? kind : "");
    router.priority = precedence(rule);
    router.entries = {port + kind + (proxied_.contains(rule.source) ? "/proxy" : "")};
    // Port 443 is an entry for https as a rule, where whatever passes is TLS.
    router.isPassedThrough =
        rule.protocol == "sni" || (rule.protocol == "tcp" && rule.source == 443);
    router.isTls = kind == "/tls" || rule.protocol == "tls" || router.isPassedThrough;
    Condition& condition = router.any.emplace_back();
    if (!rule.host.empty() && (!router.isTcp || router.isTls)) {
      condition.push_back(hostMatcher(rule.host, 0, true));
      if (router.isTcp) condition.back().kind = Matcher::Kind::serverName;
    }
    if (!rule.path.empty() && !router.isTcp)
      condition.push_back({Matcher::Kind::pathPrefix, rule.path});
    return router;
  }

  // Rules for the same requests have one name, and so share them.
  void addRoute(const PortRule& rule) {
    if (!published_.contains(rule.source)) {
      routes_.warnings.push_back(label_ + ": port " + std::to_string(rule.source) +
                                 " is not published, so its rule has no effect");
      return;
    }
    Router router = routerOf(rule);
    RoutedService service = shared_;
    service.name = router.service;
    service.port = rule.target;
    service.weight = rule.weight;
    service.target.name = rule.service;
    if (!rule.selector.empty()) service.target.selector = parseSelector(rule.selector, budget_);
    if (service.target.empty())
      throw BadValue{0, "a rule needs a service, a container or a selector"};
    routes_.routers.push_back(std::move(router));
    routes_.services.push_back(std::move(service));
  }

  const Labels& labels_;
  Routes& routes_;
  const Identity identity_;
  const std::string name_;
  std::string label_;                       // that was read last
  std::map<uint16_t, uint16_t> published_;  // and where each leads unless a rule says
  std::set<uint16_t> secure_, proxied_;
  RoutedService shared_;
  std::vector<PortRule> rules_;
  Budget budget_;
};

}  // namespace

void keepPseudoContainer(docker::CreateRequest& request) {
  const docker::PseudoImage kind = docker::pseudoImageOf(request.image());
  if (kind == docker::PseudoImage::alias) {
    std::string services = withCommas(linkedBy(request, false));
    if (!services.empty()) request.setLabel("io.drover.alias-of", services);
  }
  if (kind != docker::PseudoImage::balancer) return;
  std::set<std::string> ports;
  for (const docker::PortBinding& each : request.portBindings()) {
    std::string inner = each.port.substr(0, each.port.find('/'));
    // Entries are open at all addresses, which is more than who names one has asked for.
    if (each.hostIp.empty() || each.hostIp == "0.0.0.0")
      ports.insert((each.hostPort.empty() ? inner : each.hostPort) + ":" + inner);
  }
  if (!ports.empty()) request.setLabel(portsLabel, withCommas(ports));
  request.setLabel(linksLabel, withCommas(linkedBy(request, true)));
  request.dropPortBindings();
}

void readRancherBalancer(const RouteSource& source, Routes& routes) {
  if (source.labels.contains(linksLabel)) BalancerReader(source, routes).read();
}

}  // namespace labels
