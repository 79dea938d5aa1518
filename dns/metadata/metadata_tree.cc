#include "dns/metadata/metadata_tree.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <utility>

#include "base/json.h"
#include "base/json_scanner.h"
#include "docker/requested_labels.h"
#include "docker/short_id.h"
#include "labels/drover_labels.h"
#include "labels/identity.h"
#include "labels/text.h"

namespace metadata {
namespace {

using Entry = View::Entry;
constexpr std::string_view ownMetadata = "io.drover.metadata";

struct Service {
  std::string name;
  std::vector<const Entry*> containers;  // first the one with the smallest number
};
using Stack = std::map<std::string, Service>;

std::string nameOf(const Entry& entry) {
  return entry.second.names.empty() ? entry.first : entry.second.names.front();
}

labels::Identity identityOf(const Entry& entry) {
  const catalog::LabelList& given = entry.second.labels;
  return labels::identityOf(labels::Labels(given.begin(), given.end()));
}

uint64_t numberOf(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

class Tree {
 public:
  Tree(const View& view, Version version) : view_(view), version_(version) {
    for (const Entry* each : view.containers) {
      labels::Identity identity = identityOf(*each);
      if (identity.project.empty() || identity.service.empty()) continue;
      Service& service = stacks_[identity.project][identity.service];
      service.name = identity.service;
      service.containers.push_back(each);
    }
    for (auto& [project, stack] : stacks_) {
      for (auto& [name, service] : stack) {
        std::stable_sort(service.containers.begin(), service.containers.end(),
                         [](const Entry* one, const Entry* other) {
                           return numberOf(identityOf(*one).number) <
                                  numberOf(identityOf(*other).number);
                         });
      }
    }
  }

  std::optional<std::string> branch(std::string_view wanted) {
    const std::pair<std::string_view, std::function<void()>> branches[] = {
        {"self", [this] { self(); }},
        {"containers",
         [this] { list(view_.containers, [this](const Entry* each) { container(*each); }); }},
        {"services", [this] { services(); }},
        {"stacks", [this] { list(stacks_, [this](const auto& each) { stack(each.first); }); }},
        {"hosts", [this] { list(view_.hosts, [this](const auto& each) { host(each); }); }},
        {"networks",
         [this] { list(view_.networks, [this](const auto& each) { network(*each); }); }},
        {"environment_name", [this] { json_.value("cluster"); }},
        {"environment_uuid", [this] { json_.value(std::string_view(view_.clusterId)); }},
        {"version", [this] { json_.value(std::string_view(view_.version)); }},
    };
    if (wanted.empty()) json_.object();
    bool isFound = wanted.empty();
    for (const auto& [name, write] : branches) {
      if (!wanted.empty() && name != wanted) continue;
      isFound = true;
      if (wanted.empty()) json_.key(name);
      write();
    }
    if (wanted.empty()) json_.endObject();
    if (!isFound) return std::nullopt;
    return json_.text();
  }

 private:
  template <class All, class Write>
  void list(const All& all, const Write& write) {
    json_.list();
    for (const auto& each : all) write(each);
    json_.endList();
  }

  // The names of containers and services are compared in lower case since then.
  std::string shown(const std::string& name) const {
    return version_ == Version::of2016July ? labels::lowered(name) : name;
  }

  void textOrNull(std::string_view name, const std::string& text) {
    if (text.empty()) {
      json_.raw(name, "null");
    } else {
      json_.member(name, text);
    }
  }

  void self() {
    json_.object();
    if (view_.self) {
      labels::Identity identity = identityOf(*view_.self);
      json_.key("container");
      container(*view_.self);
      if (const Service* own = serviceOf(identity)) {
        json_.key("service");
        service(identity.project, *own);
        json_.key("stack");
        stack(identity.project);
      }
      for (const cluster::NodeView& each : view_.hosts) {
        if (each.id != view_.self->second.owner) continue;
        json_.key("host");
        host(each);
      }
    }
    json_.endObject();
  }

  const Service* serviceOf(const labels::Identity& identity) const {
    auto stack = stacks_.find(identity.project);
    if (stack == stacks_.end()) return nullptr;
    auto service = stack->second.find(identity.service);
    return service == stack->second.end() ? nullptr : &service->second;
  }

  void container(const Entry& entry) {
    const auto& [id, facts] = entry;
    labels::Identity identity = identityOf(entry);
    json_.object().member("name", shown(nameOf(entry))).member("uuid", id);
    json_.member("external_id", id).member("state", facts.state);
    textOrNull("health_state", facts.health);
    json_.member("hostname",
                 facts.hostname.empty() ? std::string(docker::shortId(id)) : facts.hostname);
    json_.member("host_uuid", facts.owner.text());
    std::vector<std::string> addresses;
    for (const catalog::Endpoint& each : facts.endpoints) {
      if (!each.address.empty()) addresses.push_back(each.address);
    }
    json_.member("primary_ip", addresses.empty() ? std::string() : addresses.front());
    json_.member("primary_mac_address",
                 facts.endpoints.empty() ? std::string() : facts.endpoints.front().mac);
    json_.members("ips", addresses).members("ports", portsOf(facts));
    json_.members("dns", facts.nameServers);
    labels(facts.labels);
    textOrNull("service_name", shown(identity.service));
    textOrNull("stack_name", shown(identity.project));
    textOrNull("service_index", identity.number);
    json_.member("create_index", numberOf(identity.number));
    json_.member("system", false).endObject();
  }

  static std::vector<std::string> portsOf(const catalog::ContainerFacts& facts) {
    std::vector<std::string> ports;
    for (const catalog::HostPort& each : facts.ports) {
      ports.push_back((each.ip.empty() ? "0.0.0.0" : each.ip) + ":" + std::to_string(each.port) +
                      ":" + std::to_string(each.inner) + "/" + each.protocol);
    }
    return ports;
  }

  void labels(const catalog::LabelList& all) {
    json_.object("labels");
    for (const auto& [key, value] : all) {
      if (key != docker::requestMarkLabel) json_.member(key, value);
    }
    json_.endObject();
  }

  void services() {
    json_.list();
    for (const auto& [project, services] : stacks_) {
      for (const auto& [name, each] : services) service(project, each);
    }
    json_.endList();
  }

  void service(const std::string& project, const Service& service) {
    const catalog::ContainerFacts& first = service.containers.front()->second;
    json_.object().member("name", shown(service.name)).member("stack_name", shown(project));
    json_.member("uuid", project + "/" + service.name).member("kind", "service");
    json_.member("state", "active").member("scale", service.containers.size());
    json_.key("containers");
    list(service.containers, [this](const Entry* each) {
      if (version_ == Version::of2015July) {
        json_.value(std::string_view(nameOf(*each)));
      } else {
        container(*each);
      }
    });
    std::vector<std::string> sidekicks =
        labels::sidekicksOf({first.labels.begin(), first.labels.end()});
    json_.members("sidekicks", sidekicks).members("ports", portsOf(first));
    labels(first.labels);
    const std::string* own = catalog::findLabel(first.labels, ownMetadata);
    bool isFlat = own && base::JsonScanner(*own, labels::drover::maxMetadataDepth).value();
    rapidjson::Document given = base::parseJson(isFlat ? *own : "");
    json_.key("metadata");
    if (given.IsObject()) {
      json_.value(given);
    } else {
      json_.object().endObject();
    }
    json_.member("system", false).endObject();
  }

  void stack(const std::string& project) {
    json_.object().member("name", shown(project)).member("uuid", project);
    json_.member("environment_name", "cluster").member("environment_uuid", view_.clusterId);
    json_.key("services");
    list(stacks_.at(project), [&](const auto& each) {
      if (version_ == Version::of2015July) {
        json_.value(std::string_view(each.first));
      } else {
        service(project, each.second);
      }
    });
    json_.member("system", false).endObject();
  }

  void host(const cluster::NodeView& node) {
    json_.object().member("name", node.name).member("hostname", node.record.hostname);
    json_.member("uuid", node.id.text()).member("agent_ip", node.api.host());
    json_.member("memory", node.record.memory >> 20).member("milli_cpu", node.record.cpus * 1000);
    json_.object("labels");
    for (const auto& [key, value] : node.record.labels) json_.member(key, value);
    json_.endObject().endObject();
  }

  void network(const overlay::Network& network) {
    json_.object().member("name", network.name).member("uuid", network.id);
    json_.list("subnets");
    for (const overlay::Pool& each : network.pools)
      json_.value(std::string_view(each.subnet.text()));
    json_.endList().endObject();
  }

  const View& view_;
  const Version version_;
  std::map<std::string, Stack> stacks_;
  base::JsonWriter json_;
};

}  // namespace

std::optional<Version> versionOf(std::string_view name) {
  if (name == "latest") return Version::of2016July;
  for (size_t i = 0; i < std::size(versionNames); i++) {
    if (name == versionNames[i]) return static_cast<Version>(i);
  }
  return std::nullopt;
}

std::optional<std::string> branchOf(const View& view, Version version, std::string_view branch) {
  return Tree(view, version).branch(branch);
}

}  // namespace metadata
