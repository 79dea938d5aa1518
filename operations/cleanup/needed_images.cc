#include "operations/cleanup/needed_images.h"

#include "docker/built_image.h"
#include "docker/image_reference.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/sidekicks.h"

namespace cleanup {
namespace {

// Sidekicks are create requests in a label.
std::set<std::string> imagesOfContainerSpec(const apps::Json& container) {
  std::set<std::string> images{std::string(base::text(container, "Image"))};
  const apps::JsonEdit sidekicks(
      base::text(base::child(container, "Labels"), services::sidekicksLabel.data()));
  for (const auto& each : apps::membersOf(sidekicks.json()))
    images.emplace(base::text(*each.second, "Image"));
  images.erase("");
  return images;
}

std::set<std::string> imagesOfService(const std::string& spec) {
  return imagesOfContainerSpec(apps::JsonEdit(spec)["TaskTemplate.ContainerSpec"]);
}

}  // namespace

std::string NeededImages::contentOf(const std::string& id) const {
  const std::string content = c_.objects.tags().copies().contentOf(id);
  return content.empty() ? id : content;
}

Inventory NeededImages::inventory() const {
  std::set<std::string> pinned;
  for (const auto& [name, reason] : namesOfServices()) {
    if (const size_t at = name.find('@'); at != std::string::npos)
      pinned.insert(name.substr(at + 1));
  }
  Inventory all;
  for (const cluster::Node& node : c_.nodes.nodes()) {
    if (!node.up) continue;
    const bool isFull = disk_.countsAsFull(node.id);
    c_.records.eachOf(node.id, catalog::imageKind.prefix,
                      [&](const std::string& key, const cluster::Record& record) {
                        const std::optional<catalog::ImageFacts> facts =
                            catalog::imageFacts(record.value);
                        if (!facts) return;
                        Copy copy{node.id, key.substr(catalog::imageKind.prefix.size()), ""};
                        copy.content = contentOf(copy.id);
                        copy.isPinnedById = pinned.contains(copy.id);
                        copy.isOnFullDisk = isFull;
                        for (size_t i = 0; i < facts->names.size(); i++) {
                          const std::string& name = facts->names[i];
                          if (i >= facts->tags) {
                            copy.digests.push_back(name);
                          } else if (!c_.locator.isStale(node.id, name, copy.id)) {
                            copy.tags.insert(name);
                          }
                        }
                        all.emplace(std::string(copy.content), std::move(copy));
                      });
  }
  return all;
}

// A copy from another node has no digest, so the tag stands for a digest that no node knows.
void NeededImages::addReference(const std::string& image, const std::string& reason,
                                Needs& needs) const {
  std::vector<std::string> ids = c_.locator.recordedImages(image);
  if (ids.empty()) ids = c_.locator.recordedImages(image.substr(0, image.find('@')));
  for (const std::string& each : ids) needs.emplace(contentOf(each), reason);
  // An incomplete image has no names in its record, and its ID is its digest.
  if (const size_t at = image.find('@'); at != std::string::npos)
    needs.emplace(contentOf(image.substr(at + 1)), reason);
  // A record lists only some names of an image that many stacks share.
  if (docker::isBuiltImage(image)) needs.emplace(image.substr(image.rfind(':') + 1), reason);
}

Needs NeededImages::ofServices() const {
  Needs needs;
  for (const auto& [name, reason] : namesOfServices()) addReference(name, reason, needs);
  return needs;
}

std::map<std::string, std::string> NeededImages::namesOfServices() const {
  std::map<std::string, std::string> names;
  for (const auto& [id, service] : services_.services()) {
    std::set<std::string> images = imagesOfService(service.spec);
    images.merge(imagesOfService(service.previous));
    for (const services::Template& each : service.templates) {
      const auto runsIt = [&each](const auto& task) {
        return task.second.revision == each.revision && isLive(task.second);
      };
      if (std::ranges::any_of(services_.tasksOf(id), runsIt))
        images.merge(imagesOfContainerSpec(apps::JsonEdit(each.json)["ContainerSpec"]));
    }
    for (const std::string& each : images)
      names.emplace(each, "service " + service.asked.name + " needs it");
  }
  std::map<std::string, std::set<std::string>> stored;
  for (const auto& [name, stack] : stacks_.all()) {
    for (const apps::Revision& revision : stack.revisions) {
      std::set<std::string>& images = stored[revision.content];
      if (revisions_.contains(revision.content)) {
        images = revisions_.at(revision.content);
      } else {
        for (const auto& each : stacks_.content(revision).specs.services)
          images.merge(imagesOfService(each.second));
      }
      for (const std::string& each : images)
        names.emplace(each, "revision " + std::to_string(revision.number) + " of stack " + name +
                                " needs it");
    }
  }
  revisions_ = std::move(stored);
  return names;
}

Needs NeededImages::ofContainers() const {
  Needs needs;
  std::set<std::string_view> seen;
  for (const cluster::Node& node : c_.nodes.nodes()) {
    for (const auto& [id, entry] : c_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      // The ended tasks of a service never run again.
      const bool isEndedTask = !facts.running && facts.state != "created" &&
                               catalog::findLabel(facts.labels, services::label::taskId);
      if (isEndedTask || !seen.insert(facts.imageId.empty() ? facts.image : facts.imageId).second)
        continue;
      const std::string reason =
          "container " + (facts.names.empty() ? entry->first : facts.names.front()) + " needs it";
      if (facts.imageId.empty()) {
        addReference(facts.image, reason, needs);
      } else {
        needs.emplace(contentOf(facts.imageId), reason);
      }
    }
  }
  return needs;
}

KeptCopies NeededImages::copiesToKeep() const {
  const Needs needs = ofServices();
  KeptCopies kept;
  if (needs.empty()) return kept;
  const Inventory all = inventory();
  for (const auto& [content, copy] : all) {
    if (needs.contains(content) && earlierCopies(all, copy).size() < copiesOfNeededImage)
      kept[copy.node].insert(copy.id);
  }
  return kept;
}

}  // namespace cleanup
