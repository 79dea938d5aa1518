#include "storage/worker/pauses.h"

#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/json.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "base/scope_guard.h"
#include "base/wall_clock.h"
#include "storage/model/pause_record.h"
#include "storage/worker/markers.h"
#include "storage/worker/waiting.h"

namespace storage {
namespace {

using base::milliseconds;

constexpr milliseconds execStartsWithin(500);
// By then the engine's events of a pause have arrived.
constexpr milliseconds eventsArriveWithin(50);
// An engine that hears of a short pause from containerd only after its end reports it once more.
constexpr milliseconds repeatedWithin(2'000);
constexpr milliseconds checkHealthEvery(2'000);

}  // namespace

// Shared, because the supervision outlives a caller that is cancelled.
struct Pauses::Pause {
  std::vector<std::string> containers;
  milliseconds limit{0};
  std::string marker;
  std::unique_ptr<base::Stream> guard;
  std::string output, error;
  bool isRefused = false, isReleased = false, hasEnded = false;

  void release() {
    if (!std::exchange(isReleased, true) && guard) guard->shutdownWrite();
  }
};

Pauses::Pauses(catalog::Context& context, std::string directory, const HostPrograms& programs)
    : context_(context),
      directory_(std::move(directory)),
      programs_(programs),
      controller_(context,
                  {.name = "storage-pauses",
                   .runsOn = catalog::RunsOn::everyHost,
                   .resync = std::chrono::minutes(10),
                   .wakesOnNodes = false},
                  [this] { return reconcile(); }) {}

base::Task<std::optional<milliseconds>> Pauses::during(std::vector<std::string> containers,
                                                       milliseconds limit, base::Task<> work) {
  const auto pause = std::make_shared<Pause>();
  pause->containers = std::move(containers);
  pause->limit = limit;
  const base::ScopeGuard release([&] { pause->release(); });
  controller_.spawn(supervise(pause));
  while (!pause->hasEnded && !pause->output.starts_with("paused\n"))
    co_await nextSignal(context_.loop, changed_);
  std::string error;
  if (!pause->hasEnded) error = co_await errorOf(std::move(work));
  pause->release();
  while (!pause->hasEnded) co_await nextSignal(context_.loop, changed_);

  if (error.empty() && pause->isRefused) throw PauseRefused(pause->error);
  if (error.empty()) error = pause->error;
  if (!error.empty()) throw std::runtime_error(error);
  if (pause->output.ends_with("expired\n")) co_return std::nullopt;
  co_return milliseconds(std::strtoll(&pause->output[pause->output.rfind(' ')], nullptr, 10));
}

base::Task<> Pauses::supervise(std::shared_ptr<Pause> pause) {
  co_await awaitEarlierPauses(pause->containers);
  docker::PauseMasks& masks = context_.state.pauseMasks();
  for (const std::string& id : pause->containers) {
    const catalog::ContainerIndex::Entry* entry = context_.index.find(id).entry;
    paused_.insert(id);
    masks[id].isPaused = true;
    if (entry && entry->second.health != catalog::stoppingHealth)
      masks[id].health = entry->second.health;
    editRecord(id, withPauseStart, milliseconds(0));
  }
  pause->marker = newMarker(directory_, "paused-");
  markers_.insert(pause->marker);
  pause->error = co_await errorOf(runGuard(*pause));
  const bool isResumed =
      pause->output.ends_with("expired\n") || pause->output.contains("\nresumed ");
  pause->isRefused = pause->output.starts_with("error ");
  if (pause->isRefused)
    pause->error =
        "cannot pause a container: " + pause->output.substr(6, pause->output.find('\n') - 6);
  if (pause->isRefused && pause->error.contains("is restarting"))
    pause->error +=
        "; if it keeps crashing, stop it with \"docker stop\" and take the snapshot again";
  if (!isResumed) {
    if (pause->error.empty()) pause->error = "the process that paused the containers has died";
    co_await errorOf(resume(pause->containers, pause->marker));
    controller_.wake();
  }
  markers_.erase(pause->marker);
  for (const std::string& id : pause->containers) {
    editRecord(id, withPauseEnd, repeatedWithin);
    hiddenUntil_[id] = context_.loop.now() + repeatedWithin;
  }
  pause->hasEnded = true;
  changed_.fire();

  co_await base::sleepFor(context_.loop, eventsArriveWithin);
  context_.state.catchUp();
  for (const std::string& id : pause->containers) {
    paused_.erase(id);
    masks[id].isPaused = false;
    if (watched_.insert(id).second) controller_.spawn(maskHealth(id));
  }
  changed_.fire();
}

base::Task<> Pauses::awaitEarlierPauses(const std::vector<std::string>& containers) {
  auto isBusy = [this](const std::string& id) { return paused_.contains(id); };
  while (std::ranges::any_of(containers, isBusy))
    co_await base::sleepFor(context_.loop, eventsArriveWithin);
}

base::Task<> Pauses::runGuard(Pause& pause) {
  // The other nodes must know of the pause before they see its event.
  if (context_.nodes.clustered()) co_await context_.store.awaitRecordPropagation();
  for (const std::string& id : pause.containers) {
    // An exec may have been admitted just before the requests were held.
    if (lastExec_.contains(id) && context_.loop.now() < lastExec_[id] + execStartsWithin)
      co_await base::sleepFor(context_.loop, execStartsWithin);
  }
  std::vector<std::string> arguments{context_.engine.url().substr(std::size("unix://") - 1),
                                     pause.marker, std::to_string(pause.limit.count())};
  std::string ids;
  for (const std::string& id : pause.containers) ids += arguments.emplace_back(id) + "\n";
  auto start = [directory = directory_, startGuard = programs_.startPauseGuard, arguments, ids] {
    std::filesystem::create_directories(directory);
    base::writePrivateFile(arguments[1], ids);
    return startGuard(arguments);
  };
  base::Fd socket = co_await base::offload(context_.loop, std::move(start));
  pause.guard = std::make_unique<base::Stream>(context_.loop, std::move(socket));
  if (pause.isReleased) pause.guard->shutdownWrite();
  std::array<char, 1024> buffer{};
  for (;;) {
    const size_t size = co_await pause.guard->read(buffer);
    if (size == 0) co_return;
    pause.output.append(buffer.data(), size);
    changed_.fire();
  }
}

base::Task<> Pauses::resume(std::vector<std::string> containers, std::string marker) {
  std::string error;
  for (const std::string& id : containers) {
    const base::HttpReply reply = co_await context_.engine.call(
        catalog::changeCall("POST", "/containers/" + id + "/unpause"));
    if (reply.status >= 500 && !reply.body.contains("not paused"))
      error = "cannot resume container " + id + ": " + reply.body;
  }
  if (!error.empty()) throw std::runtime_error(error);
  std::filesystem::remove(marker);
}

// Keeps the earlier verdict until the engine has a real one again.
base::Task<> Pauses::maskHealth(std::string container) {
  docker::PauseMasks& masks = context_.state.pauseMasks();
  for (;;) {
    const catalog::NodeReply reply =
        co_await context_.nodeClient.inspect(catalog::NodeClient::here(), container);
    const rapidjson::Document json = base::parseJson(reply.body);
    const std::string_view told =
        base::text(base::child(base::child(json, "State"), "Health"), "Status");
    const bool isMasked = told == "unhealthy" && docker::healthDespitePause(reply.body) != told;
    if (!isMasked && !paused_.contains(container)) break;
    co_await base::sleepFor(context_.loop, checkHealthEvery);
  }
  masks.erase(container);
  watched_.erase(container);
  const docker::ContainerListCache::Change change(context_.lists, docker::Effect::container,
                                                  container);
}

// Resumes what an earlier process left paused, and forgets containers that are gone.
base::Task<> Pauses::reconcile() {
  std::erase_if(lastExec_, [this](const auto& each) {
    return context_.loop.now() > each.second + execStartsWithin;
  });
  std::erase_if(hiddenUntil_,
                [this](const auto& each) { return context_.loop.now() > each.second; });
  std::vector<std::string> recorded;
  if (context_.nodes.clustered())
    context_.records.eachOfOurs(pauseRecords, [&](const std::string& key, const auto&) {
      recorded.push_back(key.substr(pauseRecords.size()));
    });
  for (const std::string& id : recorded) {
    if (!context_.index.find(id).entry) context_.records.erase(std::string(pauseRecords) + id);
  }
  const std::vector<std::string> markers = leftMarkers(directory_, "paused-", markers_);
  for (const std::string& marker : markers) {
    std::ifstream file(marker);
    std::vector<std::string> ids{std::istream_iterator<std::string>(file), {}};
    co_await resume(std::move(ids), marker);
  }
}

void Pauses::editRecord(const std::string& container,
                        std::string (*edit)(std::string_view, int64_t), milliseconds ahead) {
  if (!context_.nodes.clustered()) return;
  const std::string key = std::string(pauseRecords) + container;
  const cluster::Record* record = context_.records.find(context_.nodes.self(), key);
  context_.records.put(key, edit(record ? record->value : "", (base::wallTime() + ahead).count()));
}

base::Task<> Pauses::resumed(std::string container) {
  while (container.empty() ? isActive() : paused_.contains(container))
    co_await nextSignal(context_.loop, changed_);
}

base::Task<> Pauses::eventsShown(std::string container) {
  while (paused_.contains(container) ||
         (hiddenUntil_.contains(container) && context_.loop.now() <= hiddenUntil_[container]))
    co_await base::sleepFor(context_.loop, eventsArriveWithin);
}

void Pauses::noteExec(const std::string& container) {
  lastExec_[container] = context_.loop.now();
}

}  // namespace storage
