#include "workloads/apps/conversion.h"

#include <algorithm>
#include <format>
#include <vector>

#include "base/api_error.h"
#include "base/url.h"
#include "cluster/catalog/container_spec.h"
#include "labels/decode.h"
#include "labels/protection_labels.h"
#include "labels/quantity.h"
#include "workloads/apps/model/container_difference.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/renamed_container.h"
#include "workloads/apps/model/route_ports.h"
#include "workloads/apps/model/writers.h"

namespace apps {
namespace {

struct ProjectContainer {
  cluster::Node node;
  std::string id, service, spec, imageId;
  std::vector<std::string> names, volumes;
  std::string health;  // empty unless it runs and has a check
};

std::vector<ProjectContainer> containersOfProject(const catalog::Context& c,
                                                  const std::string& project) {
  std::vector<ProjectContainer> found;
  for (const cluster::Node& node : c.nodes.nodes()) {
    for (const auto& [id, entry] : c.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      const std::string* key = catalog::findLabel(facts.labels, "com.docker.compose.service");
      const std::string* oneOff = catalog::findLabel(facts.labels, "com.docker.compose.oneoff");
      if (!key || facts.names.empty() || !isOfProject(facts, project) ||
          (oneOff && *oneOff == "True"))
        continue;
      const cluster::Record* spec = c.records.find(node.id, catalog::specRecordOf(entry->first));
      if (!spec) throw base::ApiError(503, "the configuration of service " + *key + " is unknown");
      found.push_back({node, entry->first, *key, spec->value, facts.imageId, facts.names,
                       facts.volumes, facts.running ? std::string(facts.health) : ""});
    }
  }
  return found;
}

void requireSameImage(const catalog::Locator& locator, const ProjectContainer& container) {
  const std::string name = docker::CreateRequest(container.spec).image();
  const auto isSame = [&](const std::string& id) {
    return id == container.imageId || locator.isSameImage(id, container.imageId);
  };
  if (name.contains('@') || std::ranges::any_of(locator.recordedImages(name), isSame)) return;
  throw base::ApiError(409, name + " is no longer the image that service " + container.service +
                                " runs; update the project with \"docker compose up -d\" first");
}

// A protected task would otherwise pull the tag, or be refused.
base::Task<> requireConfirmedImage(orchestrator::ImageTrust& trust,
                                   const ProjectContainer& container) {
  const docker::CreateRequest request(container.spec);
  const std::string name = request.image();
  const bool isConfirmed = co_await trust.isConfirmed(name);
  if (isConfirmed) co_return;
  const bool isProtected = co_await trust.isProtected(request);
  if (isProtected)
    throw base::ApiError(409, "service " + container.service +
                                  " is protected, and members can move the tag of its image; "
                                  "confirm the image with \"docker tag " +
                                  name + " " + name + "\"");
}

// The stack cannot create its network while a node keeps one of that name for another container.
base::Task<> requireUnsharedNetwork(catalog::Context& c, std::string name,
                                    const std::vector<ProjectContainer>& own) {
  const std::vector<cluster::Node> nodes = c.nodes.nodes();
  for (const cluster::Node& node : nodes) {
    if (!node.up) continue;
    const catalog::NodeReply reply =
        co_await c.nodeClient.get(node, "/networks/" + base::encodeQueryValue(name));
    if (reply.status == 0) throw base::ApiError(503, reply.why());
    const JsonEdit network(reply.body);
    for (const auto& [id, endpoint] : membersOf(network["Containers"])) {
      if (std::ranges::contains(own, id, &ProjectContainer::id)) continue;
      throw base::ApiError(409, ("the stack has to replace the network " + name)
                                    .append(", but container ")
                                    .append(base::text(*endpoint, "Name"))
                                    .append(" uses it too; disconnect that container first"));
    }
  }
}

// A container that uses the namespaces, volumes or links of a removed one cannot start again.
void requireUnusedByOthers(const catalog::Context& c, const std::string& project,
                           const ProjectContainer& container) {
  for (const auto& [id, entry] : c.index.of(container.node.id)) {
    const cluster::Record* spec =
        c.records.find(container.node.id, catalog::specRecordOf(entry->first));
    if (!spec || entry->second.names.empty() || isOfProject(entry->second, project)) continue;
    for (const std::string& name : docker::CreateRequest(spec->value).containers()) {
      const catalog::ContainerIndex::Entry* used = c.index.find(name).entry;
      if (!used || used->first != container.id) continue;
      throw base::ApiError(409, ("container " + entry->second.names.front())
                                    .append(" uses the namespaces, volumes or links of service ")
                                    .append(container.service)
                                    .append("; move it into the project, or remove it first"));
    }
  }
}

// The file does not have a network that "docker network connect" has added.
void requireSameNetworks(const std::string& service, const ProjectContainer& container) {
  const JsonEdit spec(service);
  for (const std::string& network : labels::decode(container.spec).policy.networks) {
    const auto isIt = [&network](const Json& each) {
      return base::text(each, "Target") == network;
    };
    if (std::ranges::any_of(base::elements(spec["TaskTemplate.Networks"]), isIt)) continue;
    throw base::ApiError(
        409,
        ("service " + container.service)
            .append(" would not be on the network ")
            .append(network)
            .append("; add that network and its aliases to the file, or disconnect the container"));
  }
}

void requireSameRoutePorts(const std::string& service, const ProjectContainer& container,
                           const std::string& image) {
  const auto move = routeMoveFromContainer(JsonEdit(service), container.spec, JsonEdit(image));
  if (!move) return;
  throw base::ApiError(
      409, "the route of service " + container.service + " would move from port " +
               std::to_string(move->from) + " to port " + std::to_string(move->to) +
               ", because a stack does not take it from expose or ports; set it in the file, with "
               "the route's label \"port\", or with Traefik's \"loadbalancer.server.port\"");
}

// A stack applies the parts of `deploy` that Compose ignores.
void requireSameDeployKeys(const std::string& service, const ProjectContainer& container) {
  const JsonEdit spec(service), running(container.spec);
  const Labels own = textMembers(running["Labels"]);
  const std::string start = "service " + container.service + ": Compose ignores ";
  for (const auto& [key, value] : textMembers(spec["Labels"])) {
    const bool turnsRoutesOff = key == "traefik.enable" && labels::parseBoolean(value) == false;
    if (configuresRoute(key) && !turnsRoutesOff && (!own.contains(key) || own.at(key) != value))
      throw base::ApiError(409,
                           (start + key)
                               .append(" in deploy.labels, but a stack would serve that "
                                       "route; remove it, and add it again after the conversion"));
  }
  if (!spec["Mode.Global"].IsNull() && !container.volumes.empty())
    throw base::ApiError(409, start +
                                  "the mode global, but a stack would start tasks on empty "
                                  "volumes; remove deploy.mode");
}

void requireHealthy(const ProjectContainer& container) {
  if (container.health == "starting")
    throw base::ApiError(409, "container " + container.names.front() +
                                  " has not passed its health check yet, and a stack sends no "
                                  "requests to such a container; wait until it is healthy");
  if (container.health == "unhealthy")
    throw base::ApiError(409, "container " + container.names.front() +
                                  " is unhealthy, and a stack stops such a container; correct its "
                                  "health check, and run \"docker compose up -d\" first");
}

// Once the containers are gone, nothing tells a volume from one of its name on another node, such
// as one that an earlier run has left. A constraint does not help, because the volume is chosen
// first.
void requireOwnVolumes(const catalog::Context& c, const ProjectContainer& container,
                       const std::vector<ProjectContainer>& all) {
  for (const std::string& volume : container.volumes) {
    for (const cluster::NodeId& holder : c.objects.holders(docker::ObjectKind::volume, volume)) {
      const auto usesThatCopy = [&](const ProjectContainer& each) {
        return each.node.id == holder && each.service == container.service;
      };
      if (std::ranges::any_of(all, usesThatCopy)) continue;
      const std::optional<cluster::Node> other = c.locator.node(holder);
      throw base::ApiError(
          409,
          std::format("node {0} has a volume {1} too, on which service {2} could start with "
                      "other data; save what you need of it, and run \"docker volume rm {0}/{1}\"",
                      other ? other->name : std::string(holder.text()), volume, container.service));
    }
  }
}

// The other containers would be gone before the removal of this one fails.
void requireRemovable(const ProjectContainer& container) {
  const labels::Decoded decoded = labels::decode(container.spec);
  const docker::Protection protection = labels::protectionOf(decoded.policy.labels);
  if (protection == docker::Protection::none) return;
  const std::string label =
      protection == docker::Protection::locked ? docker::lockLabel : docker::systemLabel;
  throw base::ApiError(409,
                       "container " + container.names.front() + " has the label " + label +
                           ", which prevents its removal; remove the label from the file, "
                           "and first run \"docker drover system -- compose up -d\" in a terminal");
}

labels::Labels allLabelsOf(const std::string& service) {
  const JsonEdit spec(service);
  labels::Labels all;
  all.merge(textMembers(spec["TaskTemplate.ContainerSpec.Labels"]));
  all.merge(textMembers(spec["Labels"]));
  return all;
}

// The keys are such as "service shop_web".
using LabelsByWorkload = std::map<std::string, labels::Labels>;

LabelsByWorkload workloadsAfterConversion(const Site& site, const std::string& project,
                                          const StackSpecs& wanted) {
  LabelsByWorkload found;
  for (const auto& [id, each] : site.services.directory.services())
    found["service " + each.asked.name] = allLabelsOf(each.spec);
  for (const auto& [name, spec] : wanted.services) found["service " + name] = allLabelsOf(spec);
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    for (const auto& [id, entry] : site.context.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!facts.names.empty() && !isOfProject(facts, project) &&
          !catalog::findLabel(facts.labels, services::label::taskId))
        found["container " + facts.names.front()] = {facts.labels.begin(), facts.labels.end()};
    }
  }
  return found;
}

void requireUnnamed(const LabelsByWorkload& workloads, const std::string& name,
                    const std::string& service) {
  for (const auto& [workload, given] : workloads) {
    const std::string key = labelNeedingName(given, name, service + ".1.task");
    if (key.empty()) continue;
    throw base::ApiError(409,
                         ("the label " + key)
                             .append(" of ")
                             .append(workload)
                             .append(" names the container ")
                             .append(name)
                             .append(", which gets another name in a stack; refer to its service "
                                     "instead, and apply that change first"));
  }
}

}  // namespace

base::Task<> refuseDifferentProject(const Site& site, std::string project,
                                    const StackSpecs& wanted) {
  catalog::Context& c = site.context;
  const std::vector<ProjectContainer> containers = containersOfProject(c, project);
  for (const auto& network : wanted.networks) {
    if (site.overlay.networks.find(network.first)) continue;
    // The conversion removes a network by its name, which reaches only one of them.
    if (c.objects.holders(docker::ObjectKind::network, network.first).size() > 1)
      throw base::ApiError(409, "several nodes have their own network " + network.first +
                                    ", and the stack could not create it; remove those that the "
                                    "project does not use, with \"docker network rm NODE/" +
                                    network.first + "\"");
    co_await requireUnsharedNetwork(c, network.first, containers);
  }
  const LabelsByWorkload workloads = workloadsAfterConversion(site, project, wanted);
  for (const ProjectContainer& each : containers) {
    const auto service = std::ranges::find_if(wanted.services, [&each](const auto& own) {
      return writerOfService(own.second).service == each.service;
    });
    if (service == wanted.services.end())
      throw base::ApiError(409, "the stack would lack the project's service " + each.service);
    const catalog::NodeReply image =
        co_await c.nodeClient.get(each.node, "/images/" + each.imageId + "/json");
    if (image.status == 0) throw base::ApiError(503, image.why());
    const std::string difference =
        differenceFromContainer(service->second, each.spec, image.body, each.volumes);
    if (!difference.empty())
      throw base::ApiError(
          409, ("service " + each.service)
                   .append(" would have ")
                   .append(difference)
                   .append("; use the files that it was started from, with their .env. If the "
                           "files have changed, run \"docker compose up -d\" first"));
    requireSameDeployKeys(service->second, each);
    requireSameRoutePorts(service->second, each, image.body);
    requireHealthy(each);
    requireOwnVolumes(c, each, containers);
    requireRemovable(each);
    requireSameNetworks(service->second, each);
    requireUnusedByOthers(c, project, each);
    for (const std::string& name : each.names) requireUnnamed(workloads, name, service->first);
    requireSameImage(c.locator, each);
    co_await requireConfirmedImage(site.images, each);
  }
}

}  // namespace apps
