#include "labels/identity.h"

#include "docker/image_reference.h"
#include "labels/preview_label.h"
#include "labels/text.h"

#include <algorithm>

namespace labels {
namespace {

std::string_view firstOf(const Labels& labels, std::initializer_list<std::string_view> keys) {
  for (std::string_view key : keys) {
    if (auto found = labels.find(key); found != labels.end() && !found->second.empty())
      return found->second;
  }
  return {};
}

// A task of a service, whose name has the stack in front: "shop_web" of "shop".
void takeTask(const Labels& labels, Identity& identity) {
  std::string_view service = firstOf(labels, {"com.docker.swarm.service.name"});
  if (service.empty() || !identity.service.empty()) return;
  std::string_view stack = firstOf(labels, {"com.docker.stack.namespace"});
  bool isOfStack = !stack.empty() && service.size() > stack.size() + 1 &&
                   service.starts_with(stack) && service[stack.size()] == '_';
  identity.service = isOfStack ? service.substr(stack.size() + 1) : service;
  if (identity.project.empty()) identity.project = isOfStack ? stack : service;
  // SERVICE.SLOT.ID
  std::string_view name = firstOf(labels, {"com.docker.swarm.task.name"});
  name.remove_prefix(std::min(name.find('.'), name.size()));
  if (!name.empty()) identity.number = name.substr(1, name.find('.', 1) - 1);
}

}  // namespace

std::string Identity::fullService() const {
  return project.empty() || service.empty() ? std::string() : project + "/" + service;
}

std::string Identity::unit(std::string_view ofService) const {
  if (project.empty() || ofService.empty()) return {};
  return project + "/" + std::string(ofService) + "#" + number;
}

Identity identityOf(const Labels& labels) {
  Identity identity;
  // The labels of a preview's image must not make its tasks part of another project.
  if (labels.contains(previewLabel)) {
    takeTask(labels, identity);
    return identity;
  }
  identity.number = firstOf(labels, {"com.docker.compose.container-number"});
  identity.project = firstOf(
      labels, {"com.docker.compose.project", "io.rancher.stack.name", "io.rancher.project.name"});
  identity.service = firstOf(labels, {"com.docker.compose.service"});
  std::string_view both =
      firstOf(labels, {"io.rancher.stack_service.name", "io.rancher.project_service.name"});
  size_t slash = both.find('/');
  if (slash != both.npos) {
    if (identity.project.empty()) identity.project = both.substr(0, slash);
    if (identity.service.empty()) identity.service = both.substr(slash + 1);
  }
  takeTask(labels, identity);
  return identity;
}

std::vector<std::string> sidekicksOf(const Labels& labels) {
  std::vector<std::string> services;
  for (std::string_view label : {"io.drover.sidekicks", "io.rancher.sidekicks"}) {
    auto found = labels.find(label);
    if (found == labels.end()) continue;
    for (const Part& part : parts(found->second)) {
      if (!part.text.empty()) services.emplace_back(part.text);
    }
  }
  return services;
}

std::vector<std::string> sidekickUnits(const Labels& labels) {
  std::vector<std::string> units;
  std::vector<std::string> services = sidekicksOf(labels);
  if (services.empty()) return units;
  Identity identity = identityOf(labels);
  for (const std::string& each : services) {
    std::string unit = identity.unit(each);
    if (!unit.empty()) units.push_back(std::move(unit));
  }
  return units;
}

std::string groupOf(const Identity& identity, std::string_view image) {
  std::string service = identity.fullService();
  return service.empty() ? "image " + docker::listedImageName(image) : "service " + service;
}

}  // namespace labels
