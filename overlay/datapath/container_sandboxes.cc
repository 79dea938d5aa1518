#include "overlay/datapath/container_sandboxes.h"

#include <optional>
#include <utility>

#include "base/fault.h"
#include "base/json.h"
#include "cluster/catalog/container_record.h"
#include "overlay/model/default_network.h"
#include "overlay/model/service_address.h"

namespace overlay {

ContainerSandboxes::ContainerSandboxes(Parts parts)
    : parts_(std::move(parts)), tasks_(base::tellFaults(parts_.log, "container sandboxes")) {
  // An engine restarts its containers before it sends events again.
  const auto askAll = [this] {
    for (const auto& each : known_) ask(each.first);
  };
  if (parts_.isOn)
    parts_.state.listen({askAll, [this](std::string_view json) { event(json); }, nullptr});
}

void ContainerSandboxes::follow(catalog::RecordFeed& feed) {
  if (!parts_.isOn) return;
  feed.on(catalog::containerKind,
          {[this](const auto& record) {
             if (record.owner != parts_.nodes.self()) return;
             if (!record.value.running || record.value.endpoints.empty()) {
               forget(record.name);
             } else if (!known_.contains(record.name)) {
               ask(record.name);
             }
           },
           [this](const cluster::NodeId& owner, const std::string& container) {
             if (owner == parts_.nodes.self()) forget(container);
           }});
  feed.onMembership({[](const cluster::Endpoint&) {},
                     [this] {
                       tasks_.cancelAll();
                       known_.clear();
                       parts_.changed();
                     }});
}

void ContainerSandboxes::forget(const std::string& container) {
  if (known_.erase(container)) parts_.changed();
}

// One that is started anew has another sandbox, and one that joins a network another MAC.
void ContainerSandboxes::event(std::string_view text) {
  bool mayConcernUs = text.find("\"start\"") != text.npos || text.find("\"connect\"") != text.npos;
  if (known_.empty() || !mayConcernUs) return;
  const rapidjson::Document json = base::parseJson(text);
  const rapidjson::Value* actor = base::member(json, "Actor");
  const rapidjson::Value* attributes = actor ? base::member(*actor, "Attributes") : nullptr;
  if (!attributes) return;
  bool isOfNetwork = base::text(json, "Type") == "network";
  std::string container(isOfNetwork ? base::text(*attributes, "container")
                                    : base::text(*actor, "ID"));
  if (known_.contains(container)) ask(container);
}

void ContainerSandboxes::ask(const std::string& container) {
  Known& known = known_[container];
  known = {{}, {}, {}, ++questions_, known.resolvConf};
  tasks_.spawn(learn(container, questions_));
}

base::Task<> ContainerSandboxes::learn(std::string container, uint64_t question) {
  catalog::NodeReply reply =
      co_await parts_.nodeClient.inspect(catalog::NodeClient::here(), container);
  auto known = known_.find(container);
  if (known == known_.end() || known->second.question != question) co_return;
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value* settings = base::member(json, "NetworkSettings");
  const rapidjson::Value* networks = settings ? base::member(*settings, "Networks") : nullptr;
  if (!networks || !networks->IsObject()) co_return;
  known->second.sandbox = base::text(*settings, "SandboxKey");
  const rapidjson::Value* host = base::member(json, "HostConfig");
  const rapidjson::Value* servers = host ? base::member(*host, "Dns") : nullptr;
  bool hasServers = servers && servers->IsArray() && !servers->Empty();
  bool isOnClusterNetwork = false, isOnLocalNetwork = false;
  for (const auto& each : networks->GetObject()) {
    std::string_view name = base::asText(each.name);
    if (!isDefaultBridge(name))
      (parts_.networks.countOf(name) > 0 ? isOnClusterNetwork : isOnLocalNetwork) = true;
    std::optional<Mac> mac = parseMac(std::string(base::text(each.value, "MacAddress")));
    if (mac) known->second.macs.insert(*mac);
    std::optional<Address> address = Address::parse(base::text(each.value, "IPAddress"));
    if (address && !hasServers) known->second.addresses.push_back(*address);
  }
  bool isEditable = !hasServers && isOnClusterNetwork && !isOnLocalNetwork;
  known->second.resolvConf = isEditable ? base::text(json, "ResolvConfPath") : "";
  std::optional<Address> server;
  if (hasServers && (*servers)[0].IsString()) server = Address::parse(base::asText((*servers)[0]));
  known->second.usesClusterDns =
      server && !isOnLocalNetwork && serviceAddresses(parts_.networks).contains(*server);
  parts_.changed();
}

std::set<std::string> ContainerSandboxes::resolvConfs() const {
  std::set<std::string> paths;
  for (const auto& [container, each] : known_) {
    if (!each.resolvConf.empty()) paths.insert(each.resolvConf);
  }
  return paths;
}

std::map<Address, std::string> ContainerSandboxes::lateJoiners() const {
  std::map<Address, std::string> all;
  for (const auto& [container, each] : known_) {
    for (const Address& address : each.addresses) all.emplace(address, container);
  }
  return all;
}

std::map<std::string, std::string> ContainerSandboxes::usingClusterDns() const {
  std::map<std::string, std::string> sandboxes;
  for (const auto& [container, each] : known_) {
    if (each.usesClusterDns && !each.sandbox.empty()) sandboxes.emplace(container, each.sandbox);
  }
  return sandboxes;
}

MacsBySandbox ContainerSandboxes::all() const {
  MacsBySandbox all;
  for (const auto& [container, each] : known_) {
    if (!each.sandbox.empty()) all.emplace(each.sandbox, each.macs);
  }
  return all;
}

}  // namespace overlay
