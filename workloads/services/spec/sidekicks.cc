#include "workloads/services/spec/sidekicks.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/json.h"
#include "docker/merge_json.h"
#include "docker/protection.h"
#include "labels/identity.h"
#include "workloads/services/spec/task.h"

namespace services {
namespace {

constexpr size_t maxSidekicks = 16;

using Names = std::map<std::string, std::string>;  // of containers, by those in the label

base::Status badSidekicks(const std::string& why) {
  return base::Status::failed(std::string(sidekicksLabel) + ": " + why);
}

// On the task's networks, as SIDEKICK.SERVICE and SIDEKICK.SERVICE.STACK.
void joinNetworks(docker::CreateRequest& sidekick, const std::string& name,
                  const docker::CreateRequest& main, const labels::Identity& identity) {
  docker::CreateRequest::Endpoints endpoints = main.endpoints();
  if (endpoints.empty() || !sidekick.networkMode().empty()) return;
  const std::string alias = name + "." + identity.service;
  base::JsonWriter json;
  json.object().members("Aliases", {alias, alias + "." + identity.project}).endObject();
  for (auto& [network, settings] : endpoints) settings = json.text();
  sidekick.setNetworkMode(endpoints.front().first);
  sidekick.setEndpoints(endpoints);
}

// It finds the others of its own unit by their short names.
void linkTo(const Names& names, docker::CreateRequest& request) {
  request.replaceContainers(names);
  docker::CreateRequest::Endpoints endpoints = request.endpoints();
  if (endpoints.empty()) return;
  std::vector<std::string> links;
  for (const auto& [name, container] : names) links.push_back(container + ":" + name);
  endpoints.front().second = docker::withKeptLinks(endpoints.front().second, links);
  request.setEndpoints(endpoints);
}

base::Result<std::vector<UnitMember>> inOrderOfUse(std::vector<UnitMember> waiting) {
  std::vector<UnitMember> unit;
  std::set<std::string> there;
  while (!waiting.empty()) {
    auto next = std::find_if(waiting.begin(), waiting.end(), [&](const UnitMember& member) {
      const std::vector<std::string> used = member.request.containers();
      return std::all_of(used.begin(), used.end(),
                         [&](const std::string& each) { return there.contains(each); });
    });
    if (next == waiting.end())
      return badSidekicks(
          "containers depend on each other in a cycle, or on a container outside their task");
    there.insert(next->name);
    unit.push_back(std::move(*next));
    waiting.erase(next);
  }
  return unit;
}

}  // namespace

base::Result<std::vector<UnitMember>> unitOf(std::string_view request) {
  docker::CreateRequest main(request);
  const docker::LabelPairs pairs = main.labels();
  labels::Labels given(pairs.begin(), pairs.end());
  const std::string task = given[std::string(label::taskName)];
  std::vector<UnitMember> all;
  auto asked = given.find(sidekicksLabel);
  if (asked == given.end()) {
    all.push_back({task, std::move(main), true});
    return all;
  }
  std::optional<std::vector<docker::JsonMember>> members = docker::jsonMembers(asked->second);
  if (!members || members->size() > maxSidekicks)
    return badSidekicks("is not a JSON object of at most 16 create requests");
  Names names{{"main", task}};
  for (const docker::JsonMember& each : *members) {
    const std::string name(each.name);
    bool isName = !name.empty() && std::all_of(name.begin(), name.end(), [](unsigned char one) {
      return std::isalnum(one) || one == '-' || one == '_';
    });
    if (!isName || !names.emplace(name, task + "." + name).second)
      return badSidekicks("\"" + name + "\" is not a valid sidekick name");
    docker::CreateRequest sidekick(each.value);
    if (sidekick.image().empty()) return badSidekicks("sidekick " + name + " has no Image");
    sidekick.setLabel(std::string(sidekickOfLabel), task);
    sidekick.setLabel(std::string(label::taskId), given[std::string(label::taskId)]);
    for (const char* mark : {docker::protectedTaskLabel, docker::authorLabel}) {
      if (given.contains(mark)) sidekick.setLabel(mark, given[mark]);
    }
    joinNetworks(sidekick, name, main, labels::identityOf(given));
    all.push_back({names[name], std::move(sidekick)});
  }
  all.push_back({task, std::move(main), true});
  for (UnitMember& each : all) linkTo(names, each.request);
  return inOrderOfUse(std::move(all));
}

}  // namespace services
