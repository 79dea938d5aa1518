#include "storage/worker/scratch.h"

#include "base/url.h"

namespace storage {
namespace {

constexpr const char* scratchPrefix = "scratch-";
constexpr std::chrono::seconds sweepEvery(5);

bool isScratchName(std::string_view name) {
  return name.starts_with(workerName(scratchPrefix));
}

}  // namespace

std::string newScratchId() {
  return scratchPrefix + catalog::randomId();
}

Scratch::Scratch(catalog::Context& context, Directory& volumes, Workers& workers,
                 const base::KeyedLock& locks)
    : workers_(workers),
      locks_(locks),
      controller_(context, {.name = "storage-scratch", .runsOn = catalog::RunsOn::demand},
                  [this] { return reconcile(); }) {
  workers.onJobVolume([this](const std::string& name) {
    if (isScratchName(name)) watch();
  });
  volumes.onChange([this] {
    if (!std::exchange(hasLooked_, true)) watch();
  });
}

void Scratch::watch() {
  controller_.wakeAfter(sweepEvery);
}

base::Task<rapidjson::Document> Scratch::list(std::string path) {
  const std::string filter = R"({"name":[")" + workerName(scratchPrefix) + R"("]})";
  const catalog::NodeReply reply = co_await workers_.callEngine(
      catalog::changeCall("GET", path + "filters=" + base::encodeQueryValue(filter)));
  requireDone(reply, "list scratch volumes");
  co_return base::parseJson(reply.body);
}

base::Task<> Scratch::reconcile() {
  const rapidjson::Document containers = co_await list("/containers/json?all=1&");
  for (const rapidjson::Value& each : base::elements(containers)) {
    const std::vector<std::string> names = base::texts(each, "Names");
    const std::string name = names.empty() ? "" : names.front().substr(1);
    if (!isScratchName(name)) continue;
    watch();
    if (!locks_.isHeld(scratchLock, name))
      co_await workers_.callEngine(
          catalog::changeCall("DELETE", "/containers/" + name + "?force=1&v=1"));
  }
  const rapidjson::Document volumes = co_await list("/volumes?");
  for (const rapidjson::Value& each : base::elements(volumes, "Volumes")) {
    const std::string name(base::text(each, "Name"));
    if (!isScratchName(name)) continue;
    // The engine refuses while a container mounts it.
    const catalog::NodeReply reply =
        co_await workers_.callEngine(catalog::changeCall("DELETE", "/volumes/" + name));
    if (!reply.done) watch();
  }
}

}  // namespace storage
