#include "workloads/orchestrator/images/admin_images.h"

#include <algorithm>
#include <set>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/wall_clock.h"
#include "docker/image_reference.h"

namespace orchestrator {
namespace {

// A name that no node has is still remembered, so that it is not pulled from a registry.
constexpr size_t maxAbsentNames = 500;

std::optional<AdminImage> decodeAdminImage(std::string_view /*id*/,
                                           const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  return AdminImage{std::string(base::text(json, "Name")), base::texts(json, "IDs"),
                    base::isTrue(json, "AllowsRegistry"),
                    static_cast<int64_t>(base::number(json, "Sequence")),
                    std::string(base::text(json, "MemberID"))};
}

std::string encodeAdminImage(const AdminImage& image) {
  base::JsonWriter json;
  json.object().member("Name", image.name).members("IDs", image.ids);
  json.member("AllowsRegistry", image.allowsRegistry).member("Sequence", image.sequence);
  return json.member("MemberID", image.memberId).endObject().text();
}

constexpr catalog::ObjectKind<AdminImage> adminImageKind{"admin-image/", decodeAdminImage,
                                                         encodeAdminImage};

std::string idPrefixOf(const std::string& name) {
  return base::sha256(name).substr(0, 32) + "-";
}

}  // namespace

AdminImages::AdminImages(catalog::Context& context)
    : c_(context),
      collector_(context,
                 {.name = "admin-images",
                  .runsOn = catalog::RunsOn::leader,
                  .delay = std::chrono::seconds(10),
                  .resync = std::chrono::minutes(10)},
                 [this] { return collect(); }) {
  c_.feed.onObject(adminImageKind.prefix, [this](const std::string&) { collector_.wake(); });
}

bool AdminImages::records(const catalog::Principal& client) const {
  return c_.restrictions.hasDeployers && client.isAdmin() && client.sender != catalog::Sender::node;
}

std::optional<AdminImage> AdminImages::find(std::string_view name) const {
  std::optional<AdminImage> newest;
  for (auto& [id, each] :
       c_.store.list(adminImageKind, idPrefixOf(docker::listedImageName(name)))) {
    if (!newest || each.sequence >= newest->sequence) newest = std::move(each);
  }
  return newest;
}

base::Task<std::optional<AdminImage>> AdminImages::findSettled(std::string name) const {
  constexpr base::milliseconds recent(10'000), tagTimeout(3'000);
  const std::optional<AdminImage> image = find(name);
  if (!image || image->allowsRegistry ||
      base::unixTime<base::milliseconds>() > image->sequence + recent.count())
    co_return image;
  std::function<bool()> isTagged = [&] {
    const std::string meant = c_.locator.meaning(name);
    return std::ranges::any_of(image->ids, [&](const std::string& id) {
      return id == meant || c_.locator.isSameImage(id, meant);
    });
  };
  co_await c_.causality.untilRecords(std::move(isTagged), tagTimeout);
  co_return image;
}

base::Task<> AdminImages::confirm(std::string name, std::vector<std::string> ids) {
  const std::optional<docker::ImageReference> reference = docker::parseImageReference(name);
  if (!reference || !reference->digest.empty()) co_return;
  c_.publisher.imagesChanged();  // Engine 20.10 sends no event for a tag from BuildKit
  AdminImage image{reference->listed(), std::move(ids)};
  co_await store(std::move(image));
}

base::Task<> AdminImages::allowRegistry(std::string name, bool replacesBuild) {
  std::optional<AdminImage> image = name.empty() ? std::nullopt : find(name);
  if (!image) co_return;
  image->allowsRegistry = true;
  if (replacesBuild) image->ids.clear();
  co_await store(std::move(*image));
}

base::Task<> AdminImages::keepPulled(std::string name, std::string id) {
  AdminImage image{docker::listedImageName(name), {std::move(id)}, true};
  co_await store(std::move(image));
}

base::Task<> AdminImages::notePull(std::string name) {
  AdminImage image{docker::listedImageName(name), {}, true};
  // Other nodes have the member's tag until they learn of this pull.
  if (const std::optional<AdminImage> earlier = find(name)) image.memberId = earlier->memberId;
  co_await store(std::move(image));
}

// Only names that have a record, so that a member cannot add any.
base::Task<> AdminImages::noteMemberTag(std::string name, std::string id) {
  std::optional<AdminImage> image = find(name);
  if (!image || !image->allowsRegistry) co_return;
  image->memberId = std::move(id);
  co_await store(std::move(*image));
}

base::Task<> AdminImages::store(AdminImage image) {
  const std::optional<AdminImage> earlier = find(image.name);
  if (earlier) image.sequence = earlier->sequence;
  if (earlier == image) co_return;
  image.sequence = base::unixTime<std::chrono::milliseconds>();
  if (earlier) image.sequence = std::max(image.sequence, earlier->sequence + 1);
  const std::string id = idPrefixOf(image.name) + catalog::randomId();
  try {
    co_await c_.store.create(adminImageKind, id, image, catalog::Wait::allNodes, image.name);
  } catch (const base::ApiError& error) {
    c_.log.warn("cannot record an admin's image", {{"image", image.name}, {"error", error.what()}});
  }
}

base::Task<> AdminImages::collect() {
  if (!c_.leadership.hasQuorum()) co_return;
  const std::map<std::string, AdminImage> all = c_.store.list(adminImageKind);
  std::set<std::pair<int64_t, std::string>, std::greater<>> newestFirst;
  for (const auto& [id, each] : all) newestFirst.emplace(each.sequence, id);
  std::set<std::string> names;
  size_t absent = 0;
  for (const auto& each : newestFirst) {
    const std::string& name = all.at(each.second).name;
    if (!names.insert(name).second || (!c_.locator.isTag(name) && ++absent > maxAbsentNames))
      co_await c_.store.erase(adminImageKind, each.second, catalog::Wait::quorum, name);
  }
}

}  // namespace orchestrator
