#pragma once

// Three hosts in one cluster, each with a fake engine and a whole droverd with its default timers.
// Every droverd has its own loop. Virtual time advances when no loop has anything to do.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/http_client.h"
#include "test/storage_faults/engine_api.h"

namespace storage_faults {

class Host {
 public:
  Host(World& world, int number);
  ~Host();

  void startDroverd();
  // As kill -9 does. Containers, workers and pause guards continue.
  void killDroverd();
  void powerOff();
  // Also starts droverd.
  void powerOn();

  bool hasPower() const { return api_.has_value(); }
  bool hasDroverd() const;
  // Sends a request to droverd's socket. The status is 0 if there is no response.
  base::Task<base::HttpReply> call(base::HttpCall request);

  const std::string name, address;
  FakeEngine engine;

 private:
  friend class Hosts;
  struct Daemon;

  void traceLog();

  std::unique_ptr<Daemon> daemon_;
  std::optional<EngineApi> api_;
};

class Hosts {
 public:
  static constexpr size_t count = 3;

  explicit Hosts(World& world);

  Host& operator[](size_t index) { return *all_[index]; }
  Host& named(const std::string& name);

  // Runs everything until the condition holds, and returns false if `limit` passes first. Throws
  // when an invariant is violated.
  bool runUntil(const std::function<bool()>& holds, base::milliseconds limit);
  void run(base::milliseconds time);
  base::HttpReply call(Host& host, const std::string& method, const std::string& target,
                       const std::string& body = "");

  // Runs `action` outside of all loops, where it may destroy any task, before more time passes.
  void defer(std::function<void()> action) { deferred_.push_back(std::move(action)); }

 private:
  bool runReadyLoops();
  void turn();

  World& world_;
  std::vector<std::unique_ptr<Host>> all_;
  std::vector<std::function<void()>> deferred_;
  int busyTurns_ = 0;
};

}  // namespace storage_faults
