#include "workloads/apps/built_images.h"

#include <algorithm>

#include "base/fault.h"
#include "base/size.h"
#include "base/url.h"
#include "docker/built_image.h"
#include "docker/image_content.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {

base::Task<catalog::NodeReply> BuiltImages::inspect(cluster::Node node,
                                                    const std::string& image) const {
  return site_.context.nodeClient.get(std::move(node),
                                      "/images/" + base::encodeQueryValue(image) + "/json");
}

base::Task<catalog::Locator::Holders> BuiltImages::holdersOf(const std::string& image) const {
  return site_.context.locator.holders(catalog::Kind::image, base::encodeQueryValue(image));
}

catalog::DiskSpace BuiltImages::spaceOf(const cluster::Node& node) const {
  return catalog::diskSpaceOf(site_.context.records, node.id);
}

std::vector<cluster::Node> BuiltImages::byFreeSpace(std::vector<cluster::Node> nodes) const {
  std::ranges::stable_sort(nodes, {},
                           [this](const cluster::Node& node) { return -spaceOf(node).free; });
  return nodes;
}

// The containerd store's inspection has only the compressed size.
base::Task<base::Result<int64_t>> BuiltImages::sizeOn(cluster::Node node, std::string image) const {
  const std::string filters = JsonEdit().setTexts("reference", {image}).text();
  const catalog::NodeReply listed = co_await site_.context.nodeClient.get(
      node, "/images/json?filters=" + base::encodeQueryValue(filters));
  const rapidjson::Document list = base::parseJson(listed.body);
  if (!listed.done || !list.IsArray() || list.Empty())
    co_return base::Status(503, "node " + node.name + " does not list image " + image);
  co_return static_cast<int64_t>(base::number(list[0], "Size"));
}

base::Task<BuiltImage> BuiltImages::name(cluster::Node node, Result result) {
  catalog::Context& c = site_.context;
  const catalog::NodeReply built = co_await inspect(node, result.tag);
  const std::string content = docker::imageContent(built.body);
  if (content.empty())
    throw base::ApiError(503, "cannot inspect image " + result.tag + ": " + built.why());
  std::string id = plainText(JsonEdit(built.body)["Id"]);
  const bool isKnown = std::ranges::contains(result.ids, id);
  const bool needsTrust = result.isAdmins && c.restrictions.hasDeployers;
  if (needsTrust && !isKnown && !result.ids.empty())
    throw base::ApiError(409, "the tag " + result.tag + " was moved after the build; deploy again");

  const std::string repository = docker::imageRepository(result.tag);
  BuiltImage image{repository + ":" + content, docker::imagePlatform(built.body)};
  // With the containerd store, an unchanged build has a new ID.
  const catalog::NodeReply earlier = co_await inspect(node, image.name);
  const std::string earlierId = plainText(JsonEdit(earlier.body)["Id"]);
  if (docker::imageContent(earlier.body) == content &&
      !c.locator.isStale(node.id, image.name, earlierId)) {
    id = earlierId;
  } else {
    base::HttpCall tag = catalog::changeCall(
        "POST", "/images/" + id + "/tag?repo=" + repository + "&tag=" + content);
    const catalog::NodeReply tagged =
        co_await c.nodeClient.change(node, std::move(tag), docker::Effect::containers, "");
    if (!tagged.done)
      throw base::ApiError(503, "cannot tag image " + image.name + ": " + tagged.why());
  }
  // The cleanup removes a temporary tag that stays.
  base::HttpCall untag =
      catalog::changeCall("DELETE", "/images/" + base::encodeQueryValue(result.tag));
  co_await c.nodeClient.change(node, std::move(untag), docker::Effect::containers, "");
  if (node.self) c.publisher.imagesChanged();
  std::vector<cluster::Node> nodes{node};
  co_await orchestrator_.catchUp.with(std::move(nodes));
  std::vector<std::string> ids{id};
  if (needsTrust && isKnown) co_await orchestrator_.adminImages.confirm(image.name, std::move(ids));
  co_return image;
}

base::Task<BuiltImage> BuiltImages::adopt(std::string tag, bool isAdmins) {
  const catalog::Locator::Holders holders = co_await holdersOf(tag);
  if (holders.up.empty())
    throw base::ApiError(400, "no node of this environment has the image " + tag +
                                  " that was just built; check that \"docker buildx ls\" selects "
                                  "the builder of your Docker context");
  Result result{tag, {}, isAdmins};
  if (isAdmins && site_.context.restrictions.hasDeployers) {
    const std::optional<orchestrator::AdminImage> known =
        co_await orchestrator_.adminImages.findSettled(tag);
    if (known) result.ids = known->ids;
  }
  co_return co_await name(holders.up.front(), std::move(result));
}

base::Task<> BuiltImages::copy(std::string image, cluster::Node from, cluster::Node to,
                               std::string& error, size_t& copies) {
  try {
    co_await orchestrator_.images.send(std::move(image), std::move(from), to);
    copies++;
  } catch (const std::exception& failure) {
    error = "node " + to.name + ": " + failure.what();
  }
}

base::Task<> BuiltImages::secure(std::string image, std::string name) {
  const catalog::Locator::Holders holders = co_await holdersOf(image);
  if (holders.up.empty())
    throw base::ApiError(503,
                         "no node that is up has image " + image + "; deploy again to build it");
  const services::ServiceDirectory& directory = site_.services.directory;
  std::set<std::string> busy;  // the IDs of nodes
  if (const services::Service* service = directory.service(name).object) {
    for (const auto& each : directory.tasksOf(service->id)) {
      if (isLive(each.second)) busy.insert(each.second.node);
    }
  }
  const cluster::Node source = byFreeSpace(holders.up).front();
  size_t copies = holders.up.size();
  std::string error;
  std::vector<cluster::Node> others;
  base::Scope copying(base::tellFaults(site_.context.log, "built images"));
  for (const cluster::Node& node : byFreeSpace(site_.context.nodes.nodes())) {
    if (!node.up || std::ranges::contains(holders.up, node.id, &cluster::Node::id)) continue;
    if (busy.contains(std::string(node.id.text()))) {
      copying.spawn(copy(image, source, node, error, copies));
    } else {
      others.push_back(node);
    }
  }
  while (!copying.empty()) co_await copying.taskEnded().wait();
  for (const cluster::Node& node : others) {
    if (copies < 2) co_await copy(image, source, node, error, copies);
  }
  if (copies >= 2 || error.empty()) co_return;
  error = "cannot store a second copy of image " + image + ": " + error;
  // A poll repeats a commit after status 503, and would fill the disk each time.
  if (!base::reportsFullDisk(error)) throw base::ApiError(503, error);
  throw base::ApiError(409, error + "; both nodes need free space for the whole image");
}

base::Task<> BuiltImages::restoreSecondCopy(std::string image) {
  const catalog::Locator::Holders holders = co_await holdersOf(image);
  std::vector<cluster::Node> targets = byFreeSpace(site_.context.nodes.nodes());
  std::erase_if(targets, [&holders](const cluster::Node& node) {
    return !node.up || std::ranges::contains(holders.up, node.id, &cluster::Node::id);
  });
  if (holders.up.size() != 1 || targets.empty()) co_return;
  const cluster::Node source = holders.up.front();
  const base::Result<int64_t> found = co_await sizeOn(source, image);
  found.status().throwIfFailed();
  const int64_t size = found.value();
  if (spaceOf(source).free <= size)
    throw base::ApiError(507, "node " + source.name + " needs " + base::shortSize(size) +
                                  " of free space to send it");
  std::string error = "no other node has " + base::shortSize(2 * size) + " of free space";
  size_t copies = 1;
  for (const cluster::Node& node : targets) {
    if (copies < 2 && spaceOf(node).canTransfer(size))
      co_await copy(image, source, node, error, copies);
  }
  if (copies < 2) throw base::ApiError(503, error);
}

base::Task<bool> BuiltImages::copyToNodeWithRoom(std::string image) {
  const catalog::Locator::Holders holders = co_await holdersOf(image);
  const auto isNotFull = [this](const cluster::Node& node) { return !spaceOf(node).isFull; };
  if (holders.up.empty() || std::ranges::count_if(holders.up, isNotFull) >= 2) co_return false;
  const cluster::Node source = byFreeSpace(holders.up).front();
  const base::Result<int64_t> found = co_await sizeOn(source, image);
  if (!found.ok() || !spaceOf(source).canTransfer(found.value())) co_return false;
  const int64_t size = found.value();
  std::vector<cluster::Node> targets = byFreeSpace(site_.context.nodes.nodes());
  std::erase_if(targets, [&](const cluster::Node& node) {
    return !node.up || !spaceOf(node).hasRoomFor(size) ||
           std::ranges::contains(holders.up, node.id, &cluster::Node::id);
  });
  // One further copy frees nothing, unless it is the second on a disk that is not full.
  if (std::ssize(targets) + std::ranges::count_if(holders.up, isNotFull) < 2) co_return false;
  co_await orchestrator_.images.send(std::move(image), source, targets.front());
  co_return true;
}

base::Task<> BuiltImages::requireAll(StackSpecs specs) {
  for (const auto& each : specs.services) {
    const std::string image = plainText(JsonEdit(each.second)["TaskTemplate.ContainerSpec.Image"]);
    if (!docker::isBuiltImage(image)) continue;
    const catalog::Locator::Holders holders = co_await holdersOf(image);
    if (holders.up.empty())
      throw base::ApiError(
          409, "service " + each.first + ": no node that is up has the built image " + image +
                   (holders.down ? "; node " + holders.down->name + " has it" : "") +
                   "; deploy from the project's directory or from Git to build it again");
  }
}

}  // namespace apps
