#include "storage/loss_watch.h"

#include "base/wall_clock.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/lost_volumes.h"

namespace storage {
namespace {

constexpr std::chrono::seconds checkLostVolumeEvery(5), checkLostDirectoryEvery(15);

}  // namespace

LossWatch::LossWatch(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(
          site.context, {.name = "storage-losses", .resync = std::chrono::minutes(1)},
          [this] { reconcile(); }, [this] { chores_.clear(); }) {
  site.volumes.onChange([this] { controller_.wake(); });
  auto checkAll = [this] {
    writers_.clear();
    for (const auto& [id, volume] : site_.volumes.all()) site_.workers.clearCheck(id);
    chores_.forgetFailures("");
    controller_.wake();
  };
  site.context.state.listen(
      {checkAll, [this](std::string_view json) { handleEvent(json); }, nullptr});
}

void LossWatch::reconcile() {
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (!site_.isHome(volume) || site_.volumes.handoverOf(volume) || volume.restore) continue;
    if (!volume.loss && site_.workers.isChecked(id)) continue;
    auto report = [this, id = id](const std::string& error) {
      site_.reports.setError(id, "worker", error);
    };
    chores_.run("check " + id, check(id), report, std::chrono::seconds(4));
  }
}

base::Task<> LossWatch::check(std::string id) {
  const std::string reason = co_await checkHome(site_, id);
  if (reason.empty()) co_return;
  if (site_.volumes.get(id).isDirectory())
    co_return co_await base::sleepFor(site_.context.loop, checkLostDirectoryEvery);
  // Without a quorum, the loss is not recorded yet.
  if (site_.volumes.get(id).loss) co_await stopUsersOfLost(site_, id);
  co_await base::sleepFor(site_.context.loop, checkLostVolumeEvery);
}

// Notes when a writer lets go of a volume. It may be gone before it has a record.
void LossWatch::handleEvent(std::string_view json) {
  if (site_.volumes.all().empty() || !json.contains("mount\"")) return;
  const rapidjson::Document event = base::parseJson(json);
  const rapidjson::Value& actor = base::child(event, "Actor");
  const rapidjson::Value& attributes = base::child(actor, "Attributes");
  const Volume* volume = site_.volumes.named(base::text(actor, "ID"));
  if (base::text(event, "Type") != "volume" || !volume || !site_.isHome(*volume)) return;
  const std::pair<std::string, std::string> use(volume->id, base::text(attributes, "container"));
  if (base::text(event, "Action") == "mount") {
    if (base::text(attributes, "read/write") == "true") writers_.insert(use);
  } else if (writers_.erase(use) > 0 || site_.context.index.find(use.second).entry) {
    site_.reports.edit(volume->id,
                       [](VolumeStatus& status) { status.usedUntil = base::unixTime(); });
  }
}

}  // namespace storage
