#include "workloads/services/leader/image_watch.h"

#include <utility>

#include "labels/update_labels.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

bool onlyNotifies(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const auto own = base::textMap(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Labels");
  return labels::notifiesOfImage({own.begin(), own.end()});
}

// Clients pin every image to a digest, but keep its tag, and a stack's label has what the user
// wrote.
bool asksForDigest(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const std::optional<docker::ImageReference> image = docker::parseImageReference(
      base::text(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Image"));
  const std::string_view written = base::text(part(spec, "Labels"), "com.docker.stack.image");
  return image && !image->digest.empty() &&
         (image->tag.empty() || written.ends_with(image->digest));
}

// Returns the digest that the service had before its last change, or an empty string.
std::string formerDigestOf(const Service& service) {
  if (service.templates.size() < 2) return {};
  const rapidjson::Document task = base::parseJson(service.templates[1].json);
  const std::optional<docker::ImageReference> image =
      docker::parseImageReference(base::text(part(task, "ContainerSpec"), "Image"));
  return image ? image->digest : "";
}

}  // namespace

ImageWatch::ImageWatch(Parts parts)
    : parts_(parts),
      poller_({parts, parts.images, "image-watch", catalog::RunsOn::serviceLeader,
               [this] { return watchers(); }, std::bind_front(&ImageWatch::apply, this),
               std::bind_front(&ImageWatch::notify, this, "deploy-failed")}) {
  parts_.directory.onChange([this](const ServiceDirectory::Change&) { poller_.wake(); });
}

void ImageWatch::notify(std::string event, std::string text) const {
  if (notify_) notify_(std::move(event), std::move(text));
}

std::vector<ImagePoller::Watcher> ImageWatch::watchers() {
  const auto isGone = [this](const auto& each) {
    return !parts_.directory.services().contains(each.first);
  };
  std::erase_if(handled_, isGone);
  std::erase_if(reported_, isGone);
  std::erase_if(checkedUpdates_, isGone);
  std::vector<ImagePoller::Watcher> all;
  for (const auto& [id, service] : parts_.directory.services()) {
    if (service.asked.watch.count() == 0 || asksForDigest(service)) continue;
    if (std::optional<docker::ImageReference> image = imageAskedFor(service))
      all.push_back({id, *image, service.auth, service.asked.watch, service.status.isUnderWay()});
  }
  return all;
}

base::Task<> ImageWatch::apply(ImagePoller::Watcher watcher, std::string digest) {
  const Service* known = parts_.directory.service(watcher.id).object;
  if (!known || known->status.isUnderWay() || imageAskedFor(*known) != watcher.image) co_return;
  const Instant started = known->status.started;
  const bool isFirstCheck = std::exchange(checkedUpdates_[watcher.id], started) != started;
  if (handled_[watcher.id] == digest) co_return;
  if (pinnedDigestOf(*known) == digest) {
    handled_[watcher.id] = std::move(digest);
    co_return;
  }
  const std::string name = known->asked.name, image = watcher.image.familiar() + "@" + digest;
  if (onlyNotifies(*known)) {
    if (std::exchange(reported_[watcher.id], digest) != digest)
      notify("image-available", "service " + name + " can be updated to " + image);
    co_return;
  }
  // If the undone spec named only a tag, it may have run the image that is found next.
  const std::string former = formerDigestOf(*known);
  const bool mayBeUndone =
      known->status.isRollback() && (former.empty() ? isFirstCheck : former == digest);
  bool isDeployed = false;
  if (deployInStack_) isDeployed = co_await deployInStack_(name, image);
  if (!isDeployed && mayBeUndone) {
    notify("image-available",
           "service " + name + " was rolled back, and is not updated to " + image);
  } else if (!isDeployed) {
    const base::Result<ImageUpdate::Found> found =
        co_await parts_.images.apply(watcher.id, watcher.image, digest);
    found.status().throwIfFailed();
  }
  handled_[watcher.id] = std::move(digest);
}

}  // namespace services
