#include "labels/reference.h"

#include <utility>

#include "labels/balance_labels.h"
#include "labels/fields.h"
#include "labels/keys.h"
#include "labels/object_keys.h"

namespace labels {
namespace {

struct Section {
  std::string_view title;
  Dialect dialect;
  Where where;
};

constexpr Section sections[] = {
    {"Container labels", Dialect::drover, Where::containerLabel},
    {"Node labels", Dialect::drover, Where::nodeLabel},
    {"Rancher container labels", Dialect::rancher, Where::containerLabel},
    {"Rancher host labels", Dialect::rancher, Where::nodeLabel},
    {"Classic Swarm expressions in the environment", Dialect::swarm, Where::environment},
    {"Classic Swarm container labels", Dialect::swarm, Where::containerLabel},
    {"Node and engine labels of other tools", Dialect::swarm, Where::nodeLabel},
};

// Those of other balancers, which are read as groups (routes.h).
constexpr std::pair<const char*, const char*> routeKeys[] = {
    {"traefik.enable", "`false`: ignore the container's other Traefik labels."},
    {"traefik.http.routers.<name>.*",
     "`rule`, `entrypoints`, `priority`, `service`, `middlewares`, `tls`, `tls.certresolver`, "
     "`tls.domains[n].{main,sans}`"},
    {"traefik.http.services.<name>.loadbalancer.*",
     "`server.{port,scheme,url,weight}`, `passhostheader`, `strategy`, "
     "`sticky.cookie.{name,secure,httponly,samesite,domain,path,maxage}`, "
     "`healthcheck.{path,method,status,hostname,headers.*,interval,timeout}`"},
    {"traefik.http.services.<name>.weighted.*", "`services[n].{name,weight}`, `sticky.cookie.*`"},
    {"traefik.http.middlewares.<name>.*",
     "`addprefix`, `basicauth`, `buffering`, `chain`, `compress`, `forwardauth`, `headers`, "
     "`ipallowlist`, `ratelimit`, `redirectregex`, `redirectscheme`, `replacepath`, "
     "`replacepathregex`, `retry`, `stripprefix`"},
    {"traefik.tcp.routers.<name>.*", "As for HTTP, with `HostSNI` and `tls.passthrough`."},
    {"traefik.tcp.services.<name>.loadbalancer.*", "`server.port`, `proxyprotocol.version`"},
    {"traefik.tcp.middlewares.<name>.*", "`ipallowlist.sourcerange`"},
    {"traefik.udp.routers.<name>.*", "`entrypoints`, `service`"},
    {"traefik.udp.services.<name>.loadbalancer.*", "`server.port`"},
    {"VIRTUAL_HOST",
     "In the environment, as for nginx-proxy; with `VIRTUAL_PORT`, `VIRTUAL_PATH`, `VIRTUAL_DEST`, "
     "`VIRTUAL_PROTO`, `VIRTUAL_HOST_MULTIPORTS`, `CERT_NAME`, `HTTPS_METHOD`, `NETWORK_ACCESS`."},
    {"io.rancher.loadbalancer.target.<service>",
     "For Rancher load balancers: comma-separated `HOST:PORT/PATH=PORT`; each part is optional."},
    {"io.rancher.loadbalancer.ssl.ports", "The load balancer's HTTPS ports."},
    {"io.rancher.loadbalancer.proxy-protocol.ports",
     "The load balancer's ports on which `lb_trusted_proxies` use the PROXY protocol."},
    {"io.rancher.lb_service.target", "`any`, `prefer-local` or `only-local`."},
    {"io.rancher.lb_config",
     "The load balancer's `lb_config` as JSON: `port_rules`, `stickiness_policy`."},
};

std::string row(const Key& key) {
  std::string name(key.name);
  if (name.ends_with('.')) name += "<name>";
  return "| `" + name + "` | " + std::string(key.takes) + " | " + std::string(key.help) + " |\n";
}

std::string fieldRow(const Field& field) {
  std::string rest = field.name.ends_with('.') ? "<key>" : "";
  std::string alias = field.alias.empty() ? "" : "`" + std::string(field.alias) + rest + "`";
  return "| `" + std::string(field.name) + rest + "` | " + alias + " | " + std::string(field.help) +
         " |\n";
}

}  // namespace

std::string reference() {
  std::string text;
  for (const Section& section : sections) {
    text += "### " + std::string(section.title) + "\n\n| Key | Takes | Meaning |\n|---|---|---|\n";
    for (const Key& key : keys()) {
      if (key.dialect == section.dialect && key.where == section.where) text += row(key);
    }
    text += "\n";
  }
  text += "### Labels of other objects\n\n| Key | Object | Meaning |\n|---|---|---|\n";
  for (const ObjectKey& key : objectKeys())
    text += std::string("| `") + key.name + "` | " + key.object + " | " + key.help + " |\n";
  text += "\n### Load balancing\n\n| Key | Meaning |\n|---|---|\n" + balanceLabelRows();
  for (const auto& [key, help] : routeKeys)
    text += std::string("| `") + key + "` | " + help + " |\n";
  text += "\n";
  for (Use use : {Use::constraint, Use::affinity}) {
    text += use == Use::constraint ? "### Constraint fields\n" : "### Affinity fields\n";
    text += "\n| Field | Also | Meaning |\n|---|---|---|\n";
    for (const Field& field : fields()) {
      if (field.use == use) text += fieldRow(field);
    }
    text += "\n";
  }
  return text;
}

}  // namespace labels
