#include "workloads/rollouts/container_updates.h"

#include <algorithm>
#include <utility>

#include "base/url.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/image_content.h"
#include "docker/image_pull.h"
#include "docker/short_id.h"
#include "docker/status_text.h"
#include "labels/update_labels.h"
#include "workloads/rollouts/updated_spec.h"

namespace rollouts {
namespace {

constexpr std::chrono::seconds pullIsRecordedWithin(5);

// Returns the name of a container of another Compose service that has this image, or "".
std::string findOtherUser(const catalog::Context& c, const WatchedContainer& watched,
                          const std::string& imageId) {
  for (const cluster::Node& node : c.nodes.nodes()) {
    for (const auto& [id, entry] : c.index.of(node.id)) {
      if (!c.locator.isSameImage(entry->second.imageId, imageId)) continue;
      const labels::Labels own = catalog::labelMapOf(entry->second);
      const std::string image = docker::CreateRequest(specOfContainer(c, *entry)).image();
      if (labels::isComposeReplica(own) &&
          labels::identityOf(own).fullService() != watched.service &&
          docker::listedImageName(image) == docker::listedImageName(watched.image))
        return orchestrator::calledName(*entry);
    }
  }
  return {};
}

}  // namespace

ContainerUpdates::ContainerUpdates(catalog::Context& c, orchestrator::Module& orchestrator,
                                   services::ImageUpdate& images, Replacement& replacement,
                                   Notify notify)
    : c_(c),
      orchestrator_(orchestrator),
      replacement_(replacement),
      notify_(std::move(notify)),
      poller_({c, images, "container-image-watch", catalog::RunsOn::leader,
               [this] { return watchers(); }, std::bind_front(&ContainerUpdates::apply, this),
               std::bind_front(notify_, "deploy-failed")}) {
  c.feed.on(catalog::containerKind, {[this](const auto& record) {
              if (catalog::findLabel(record.value.labels, labels::imageWatchLabel)) poller_.wake();
            }});
}

std::vector<ContainerUpdates::Watcher> ContainerUpdates::watchers() {
  std::vector<Watcher> all;
  std::vector<WatchedContainer> watched;
  std::set<std::string> replaced;
  for (const cluster::Node& node : c_.nodes.nodes()) {
    for (const auto& [id, entry] : c_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!catalog::findLabel(facts.labels, labels::imageWatchLabel) || facts.names.empty())
        continue;
      const labels::Labels own = catalog::labelMapOf(facts);
      const base::milliseconds interval = labels::imageWatchOf(own);
      // The engine lists a container with its image's ID once the tag has moved.
      std::optional<docker::ImageReference> image =
          docker::parseImageReference(docker::CreateRequest(specOfContainer(c_, *entry)).image());
      if (!labels::isComposeReplica(own) || interval.count() == 0 || !image ||
          !image->digest.empty())
        continue;
      if (image->tag.empty()) image->tag = "latest";
      watched.push_back({entry->first, labels::identityOf(own).fullService(), image->familiar()});
      const std::optional<catalog::MovingName> moving =
          catalog::parseMovingName(facts.names.front());
      if (moving) replaced.insert(moving->shortId);
      const bool isBusy =
          !node.up || facts.state != "running" || catalog::isRetiring(id, facts) || moving;
      all.push_back({entry->first, std::move(*image), "", interval, isBusy});
    }
  }
  // An earlier leader may have left a successor, which is removed in time.
  for (Watcher& each : all)
    each.isBusy = each.isBusy || replaced.contains(std::string(docker::shortId(each.id)));
  history_.retain(watched);
  return all;
}

base::Task<> ContainerUpdates::apply(Watcher watcher, std::string digest) {
  const catalog::ContainerIndex::Entry* entry = c_.index.find(watcher.id).entry;
  const std::optional<cluster::Node> node =
      entry ? c_.locator.node(entry->second.owner) : std::nullopt;
  if (!node) co_return;
  const labels::Labels own = catalog::labelMapOf(entry->second);
  const std::string running = entry->second.imageId, name = orchestrator::calledName(*entry),
                    image = watcher.image.familiar();
  const WatchedContainer watched{watcher.id, labels::identityOf(own).fullService(), image};
  if (!history_.observe(watched, digest) || !c_.leadership.hasQuorum()) co_return;
  const auto isRunning = [&](const std::string& id) { return c_.locator.isSameImage(id, running); };
  if (std::ranges::any_of(c_.locator.recordedImages(watcher.image.repository() + "@" + digest),
                          isRunning)) {
    history_.markPublished(watched, running);
    co_return;
  }
  if (labels::notifiesOfImage(own)) {
    if (history_.report(watched, digest))
      notify_("image-available",
              "container " + name + " can be updated to " + image + "@" + digest);
    co_return;
  }
  if (history_.isExcluded(watched, digest)) co_return;
  const std::string objection =
      co_await orchestrator_.localCreate.trust().whyReplacesBuild(image + "@" + digest, "", true);
  if (!objection.empty()) throw base::ApiError(409, objection);
  const std::string pinned = watcher.image.repository() + "@" + digest;
  const std::string platform = co_await replacement_.platformOf(*node, watcher.id);
  bool isOlder = false;
  if (!isRunning(history_.publishedImage(watched)))
    isOlder = co_await predatesBuild(*node, running, pinned, platform);
  if (isOlder) {
    notify_("image-available", "container " + name +
                                   " keeps the image that Compose has built, because " + image +
                                   "@" + digest + " is older");
    history_.markHandled(watched, digest);
    history_.decline(watched, digest);
    co_return;
  }
  const std::string pulled = co_await pull(*node, image, platform);
  const std::string imageId(base::text(base::parseJson(pulled), "Id"));
  const bool isCurrent = isRunning(imageId);
  base::Status replaced;
  if (!isCurrent)
    replaced = co_await replace(*node, watched, watcher.image, digest, imageId, platform);
  history_.markHandled(watched, digest);
  if (isCurrent) co_return;
  if (replaced.ok()) {
    c_.log.info("container updated to a new image from its registry",
                {{"name", name}, {"image", image + "@" + digest}});
    co_return;
  }
  history_.decline(watched, digest);
  c_.log.warn("failed to update a container to a new image",
              {{"name", name}, {"reason", replaced.why()}});
  notify_("deploy-failed", "container " + name + " keeps its image, because its update to " +
                               image + "@" + digest + " has failed: " + replaced.why());
}

// A build that was not pushed must not be undone. A pull by digest leaves the tag with that build.
base::Task<bool> ContainerUpdates::predatesBuild(cluster::Node node, std::string running,
                                                 std::string pinned, std::string platform) {
  const catalog::NodeReply own = co_await c_.nodeClient.get(node, "/images/" + running + "/json");
  if (own.status == 0) throw base::ApiError(503, "cannot inspect image " + running);
  const rapidjson::Document json = base::parseJson(own.body);
  if (!base::textMap(base::child(json, "Config"), "Labels").contains("com.docker.compose.service"))
    co_return false;
  // A push or a pull leaves a digest. The containerd store lists the ID as one in any case.
  if (std::ranges::any_of(base::texts(json, "RepoDigests"),
                          [&running](const auto& each) { return !each.ends_with(running); }))
    co_return false;
  const std::string other = co_await pull(node, pinned, platform);
  co_return docker::parseTime(base::text(base::parseJson(other), "Created")) <
      docker::parseTime(base::text(json, "Created"));
}

base::Task<std::string> ContainerUpdates::pull(cluster::Node node, std::string image,
                                               std::string platform) {
  orchestrator::ImageTrust& trust = orchestrator_.localCreate.trust();
  base::HttpCall call = docker::pullCall(image, trust.pullHeaders(image, ""), platform);
  catalog::NodeReply reply =
      co_await c_.nodeClient.change(node, std::move(call), docker::Effect::containers, "");
  if (reply.done) docker::pulled({reply.status, reply.head, reply.body}).throwIfFailed();
  if (reply.done)
    reply = co_await c_.nodeClient.get(node, "/images/" + base::encodeQueryValue(image) + "/json");
  if (!reply.done) throw base::ApiError(500, "cannot pull image " + image + ": " + reply.why());
  co_await orchestrator_.images.reportPull(image, node);
  std::vector<cluster::Node> nodes{node};
  co_await orchestrator_.catchUp.with(std::move(nodes));
  co_return std::move(reply.body);
}

base::Task<base::Status> ContainerUpdates::replace(cluster::Node node, WatchedContainer watched,
                                                   docker::ImageReference image, std::string digest,
                                                   std::string imageId, std::string platform) {
  const std::string& container = watched.id;
  const std::function<bool()> isMeant = [&] {
    return c_.locator.isSameImage(c_.locator.meaning(image.familiar()), imageId);
  };
  // The node publishes an image only some time after its pull.
  co_await c_.causality.untilRecords(isMeant, pullIsRecordedWithin);
  const std::shared_ptr<void> turn = co_await replacement_.awaitTurn();
  const catalog::NodeReply inspected = co_await c_.nodeClient.inspect(node, container);
  const std::string oldImageId(base::text(base::parseJson(inspected.body), "Image"));
  const catalog::NodeReply oldImage =
      co_await c_.nodeClient.get(node, "/images/" + oldImageId + "/json");
  const catalog::ContainerIndex::Entry* entry = c_.index.find(container).entry;
  if (!entry || !inspected.done || oldImage.status == 0)
    throw base::ApiError(503, "cannot inspect container " + container);
  if (entry->second.state != "running" || catalog::isRetiring(container, entry->second))
    throw base::ApiError(503, "container " + container + " was stopped or recreated meanwhile");
  if (!oldImage.done) co_return base::Status::failed("cannot inspect its image: " + oldImage.why());
  // The container's own settings could not be told from the image's defaults.
  if (docker::isIncompleteImage(oldImage.body))
    co_return base::Status::failed(
        "the engine has pulled its image incompletely, and cannot inspect it; update it with "
        "\"docker compose up\", and upgrade the engine");
  if (const std::string why = replacement_.whyTied(*entry); !why.empty())
    co_return base::Status::failed(why + "; update it with \"docker compose up\"");
  // Compose compares its label with the ID that the cluster shows, which may be another store's.
  if (isMeant()) imageId = c_.locator.meaning(image.familiar());
  const base::Result<std::string> spec =
      updatedSpec(specOfContainer(c_, *entry), inspected.body, oldImage.body, imageId);
  if (!spec.ok()) co_return spec.status();
  const Predecessor predecessor = co_await replacement_.observe(node, container);
  const orchestrator::ContainerMove::Update update{
      [&spec](docker::CreateRequest& request) { request = docker::CreateRequest(spec.value()); },
      std::bind_front(&Replacement::awaitReady, &replacement_, node, predecessor),
      std::move(platform)};
  orchestrator::Unit unit{container};
  const base::Result<orchestrator::Unit> moved =
      co_await orchestrator_.moves.run(std::move(unit), node, node, &update);
  if (moved.ok()) co_return base::Status();
  // The next check tries again.
  if (!isVerdict(moved.status())) moved.status().throwIfFailed();
  history_.markFailed(watched, digest);
  // `docker compose up` would downgrade that container, on data that the new version has written.
  if (const std::string other = findOtherUser(c_, watched, imageId); !other.empty())
    co_return base::Status::failed(moved.why() +
                                   "; the tag keeps the new image, because container " + other +
                                   " has it, so put the old image's digest into the Compose file "
                                   "before the next \"docker compose up\"");
  // The next `docker compose up` would otherwise install the image that has just failed.
  base::HttpCall tag = catalog::changeCall(
      "POST", "/images/" + oldImageId + "/tag?repo=" + base::encodeQueryValue(image.repository()) +
                  "&tag=" + base::encodeQueryValue(image.tag));
  const catalog::NodeReply tagged =
      co_await c_.nodeClient.change(node, std::move(tag), docker::Effect::containers, "");
  std::vector<cluster::Node> nodes{node};
  co_await orchestrator_.catchUp.with(std::move(nodes));
  if (tagged.done) {
    co_await keepForProtected(image.familiar(), oldImageId);
    co_return moved.status();
  }
  co_return base::Status::failed(moved.why() +
                                 "; its tag still means the new image: " + tagged.why());
}

base::Task<> ContainerUpdates::keepForProtected(std::string image, std::string imageId) {
  std::vector<docker::CreateRequest> requests;
  for (const Watcher& each : watchers()) {
    const catalog::ContainerIndex::Entry* entry = c_.index.find(each.id).entry;
    if (entry && each.image.familiar() == image &&
        c_.locator.isSameImage(entry->second.imageId, imageId))
      requests.emplace_back(specOfContainer(c_, *entry));
  }
  base::Task<> keep =
      orchestrator_.localCreate.trust().keepImage(image, std::move(imageId), std::move(requests));
  const base::Status kept = co_await base::statusOf(std::move(keep));
  if (!kept.ok())
    c_.log.warn("failed to keep the image of protected containers",
                {{"image", image}, {"reason", kept.why()}});
}

}  // namespace rollouts
