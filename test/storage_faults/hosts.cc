#include "test/storage_faults/hosts.h"

#include <poll.h>
#include <uv.h>

#include <sstream>

#include "test/cluster_house.h"
#include "test/faults/virtual_time.h"
#include "test/storage_faults/network.h"

namespace storage_faults {
namespace {

// A loop that never becomes idle would otherwise stop the clock.
constexpr int busyTurnsPerMillisecond = 500;
constexpr base::milliseconds requestLimit(120'000);

base::Task<> storeReply(base::Task<base::HttpReply> call, std::optional<base::HttpReply>& reply) {
  reply = co_await call;
}

}  // namespace

// droverd, and what survives it.
struct Host::Daemon {
  test::TempDir directory;
  test::Stage stage;
  base::Fd logFile{::memfd_create("log", MFD_CLOEXEC)};
  off_t tracedLog = 0;
  base::Log log{logFile.get()};
  std::optional<test::Droverd> droverd;
};

Host::Host(World& world, int number)
    : name("host-" + std::to_string(number)),
      address(test::loopback(number)),
      engine(world, name),
      daemon_(std::make_unique<Daemon>()) {
  powerOn();
}

Host::~Host() = default;

bool Host::hasDroverd() const {
  return daemon_->droverd.has_value();
}

void Host::startDroverd() {
  if (!hasPower() || hasDroverd()) return;
  proxy::Config config;
  config.engine.path = daemon_->directory / "docker.sock";
  config.listen = {{.path = daemon_->directory / "drover.sock"}};
  config.stateDir = daemon_->directory / "state";
  config.name = name;
  config.spanningNetworks = false;

  proxy::Parts::Options options = test::Droverd::optionsOf(config, {});
  options.agent.membership = {};
  options.storagePrograms.findImageFiles = [](const std::string&) {
    return storage::ImageFiles{"drover.storage.worker:fake", {}};
  };
  options.storagePrograms.startPauseGuard = [this](std::vector<std::string> arguments) {
    return api_->startPauseGuard(std::move(arguments));
  };
  actAs(address);
  ::uv_update_time(daemon_->stage.loop.uv());
  daemon_->droverd.emplace(daemon_->stage, config, std::move(options), daemon_->log);
}

void Host::killDroverd() {
  actAs(address);
  daemon_->droverd.reset();
}

void Host::powerOff() {
  setConnected(address, false);
  killDroverd();
  api_.reset();
  engine.losePower();
}

void Host::powerOn() {
  if (hasPower()) return;
  setConnected(address, true);
  engine.boot();
  api_.emplace(engine, daemon_->directory / "docker.sock");
  startDroverd();
}

base::Task<base::HttpReply> Host::call(base::HttpCall request) {
  docker::Engine client(engine.world.loop, daemon_->directory / "drover.sock",
                        base::milliseconds(1000), base::HttpLimits());
  base::HttpReply reply;
  try {
    reply = co_await client.call(std::move(request));
  } catch (const std::exception& error) {
    reply.status = 0;
    reply.body = error.what();
  }
  co_await engine.world.loop.nextTurn();  // leaves the client's callback before destroying it
  co_return reply;
}

void Host::traceLog() {
  daemon_->log.flush();
  const int file = daemon_->logFile.get();
  std::string text(::lseek(file, 0, SEEK_END) - daemon_->tracedLog, '\0');
  daemon_->tracedLog += ::pread(file, text.data(), text.size(), daemon_->tracedLog);
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);)
    if (!line.contains(" request id="))
      engine.world.trace(name + ": LOG" + line.substr(line.find(' ')));
}

Hosts::Hosts(World& world) : world_(world) {
  for (size_t i = 1; i <= count; i++) all_.push_back(std::make_unique<Host>(world, i));
  run(base::milliseconds(100));

  Host& first = *all_.front();
  const std::string remote = first.address + ":" + std::to_string(test::apiPort);
  for (const std::unique_ptr<Host>& each : all_) {
    const std::string own = each->address + ":" + std::to_string(test::apiPort);
    const bool joins = own != remote;
    base::JsonWriter json;
    json.object().member("ListenAddr", own).member("AdvertiseAddr", own);
    if (joins) {
      json.members("RemoteAddrs", std::vector{remote});
      json.member("JoinToken", first.daemon_->droverd->agent.workerToken());
    }
    const base::HttpReply reply =
        call(*each, "POST", joins ? "/swarm/join" : "/swarm/init", json.endObject().text());
    if (reply.status != 200) throw std::runtime_error("cannot form a cluster: " + reply.body);
  }
}

Host& Hosts::named(const std::string& name) {
  return **std::ranges::find_if(all_, [&](const auto& each) { return each->name == name; });
}

// Returns false after it has advanced the clock to the next timer instead.
bool Hosts::runReadyLoops() {
  std::array<uv_loop_t*, count + 1> loops{};
  std::array<pollfd, count + 1> events{};
  for (size_t i = 0; i < loops.size(); i++) {
    loops[i] = i < count ? all_[i]->daemon_->stage.loop.uv() : world_.loop.uv();
    events[i] = {::uv_backend_fd(loops[i]), POLLIN, 0};
    ::uv_update_time(loops[i]);
  }
  ::poll(events.data(), events.size(), 0);

  bool isBusy = false;
  int wait = 1000;
  for (size_t i = 0; i < loops.size(); i++) {
    if (!::uv_loop_alive(loops[i])) continue;
    const int timeout = ::uv_backend_timeout(loops[i]);
    if (timeout > 0) wait = std::min(wait, timeout);
    if (timeout != 0 && events[i].revents == 0) continue;
    isBusy = true;
    if (i < count) actAs(all_[i]->address);
    ::uv_run(loops[i], UV_RUN_NOWAIT);
    if (i < count && world_.isVerbose()) all_[i]->traceLog();
  }
  if (isBusy) return true;

  faults::letPass(base::milliseconds(wait));
  for (uv_loop_t* each : loops) ::uv_update_time(each);
  return false;
}

void Hosts::turn() {
  for (const std::function<void()>& action : std::exchange(deferred_, {})) action();
  busyTurns_ = runReadyLoops() ? busyTurns_ + 1 : 0;
  if (busyTurns_ % busyTurnsPerMillisecond == busyTurnsPerMillisecond - 1)
    faults::letPass(base::milliseconds(1));
  if (!world_.ledger.violation().empty()) throw std::runtime_error(world_.ledger.violation());
}

bool Hosts::runUntil(const std::function<bool()>& holds, base::milliseconds limit) {
  for (const base::milliseconds end = faults::passed() + limit; !holds(); turn()) {
    if (faults::passed() >= end) return false;
  }
  return true;
}

void Hosts::run(base::milliseconds time) {
  runUntil([] { return false; }, time);
}

base::HttpReply Hosts::call(Host& host, const std::string& method, const std::string& target,
                            const std::string& body) {
  base::HttpCall request{.method = method,
                         .target = target,
                         .headers = body.empty() ? "" : "Content-Type: application/json\r\n",
                         .body = body,
                         .timeout = requestLimit,
                         .idempotent = false};
  std::optional<base::HttpReply> reply;
  base::Scope scope([](const std::exception_ptr&) {});
  scope.spawn(storeReply(host.call(std::move(request)), reply));
  runUntil([&] { return reply.has_value(); }, 2 * requestLimit);
  world_.trace("CLIENT of " + host.name + ": " + method + " " + target + " " + body + " -> " +
               std::to_string(reply.value().status) + " " + reply->body);
  return std::move(*reply);
}

}  // namespace storage_faults
