#include "operations/monitoring/container_watch.h"

#include <utility>

#include "base/json.h"
#include "docker/engine_event.h"

namespace monitoring {
namespace {

constexpr base::milliseconds refreshBudget(3'000);
constexpr size_t maxListBytes = size_t{64} << 20;

}  // namespace

void ContainerWatch::follow(docker::EngineState& state) {
  state.listen(
      {[this] { needsList_ = true; }, [this](std::string_view event) { noteEvent(event); }, {}});
}

void ContainerWatch::noteEvent(std::string_view event) {
  const docker::EventHead head = docker::readEventHead(event);
  if (head.type != "container") return;
  if (head.action == "die") {
    containers_.erase(head.actor);
    changed_.erase(head.actor);
    if (head.actor == inspecting_) inspecting_.clear();
  } else if (head.action == "start" || head.action == "rename" || head.action == "update") {
    changed_.insert(head.actor);
  }
}

base::Task<bool> ContainerWatch::listAll() {
  const cluster::Node here = catalog::NodeClient::here();
  base::HttpCall call = base::httpGet("/containers/json", catalog::listTimeout, maxListBytes);
  const catalog::NodeReply list = co_await client_.call(here, std::move(call));
  if (!list.done) co_return false;
  const rapidjson::Document listed = base::parseJson(list.body);
  for (const auto& [id, container] : containers_) changed_.insert(id);
  for (const rapidjson::Value& each : base::elements(listed))
    changed_.emplace(base::text(each, "Id"));

  const catalog::NodeReply info = co_await client_.get(here, "/info", catalog::listTimeout);
  if (info.done) engineDirectory_ = base::text(base::parseJson(info.body), "DockerRootDir");
  co_return info.done;
}

base::Task<> ContainerWatch::refresh() {
  if (std::exchange(needsList_, false)) {
    const bool isListed = co_await listAll();
    needsList_ = needsList_ || !isListed;
  }
  base::Loop& loop = client_.engine().loop();
  const base::Time deadline = loop.now() + refreshBudget;
  const cluster::Node here = catalog::NodeClient::here();
  const std::set<std::string> ids = changed_;
  for (const std::string& id : ids) {
    if (loop.now() >= deadline) break;
    if (changed_.erase(id) == 0) continue;
    inspecting_ = id;
    const catalog::NodeReply reply = co_await client_.inspect(here, id, catalog::lookupTimeout);
    if (inspecting_.empty()) continue;
    if (!reply.done && reply.status != 404) {
      changed_.insert(id);
    } else if (std::optional<RunningContainer> container = parseRunningContainer(reply.body)) {
      containers_[id] = std::move(*container);
    } else {
      containers_.erase(id);
    }
  }
}

}  // namespace monitoring
