#pragma once

// Operations that take long. A client's job outlives its request, and any node can report on it. A
// chore is an operation that a controller starts, and repeats later if it fails.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/backoff.h"
#include "clients/api/storage.h"
#include "storage/worker/peers.h"
#include "storage/worker/transfer.h"

namespace storage {

struct Job {
  std::string progress, result;
  std::vector<std::string> warnings;
  // Returns true once the controllers would finish the operation without the job.
  std::function<bool()> isCommitted = [] { return false; };

  // The job must outlive the result.
  Progress reporter() {
    return [this](std::string text) { progress = std::move(text); };
  }
};

class Jobs {
 public:
  // `admitVolume` throws if a non-admin may not cancel a job on that volume.
  Jobs(catalog::Context& context, Peers& peers, catalog::ApiRoutes::Guard admitVolume);

  // `work` is kept until its task has ended.
  using Work = std::function<base::Task<>(Job& job)>;
  api::Job start(std::string kind, std::string volume, Work work);

 private:
  struct Entry {
    std::string id, kind, volume;
    Work work;
    std::string state = "running", error = {};
    Job job = {};
    base::Scope task{[](const std::exception_ptr&) {}};
  };
  base::Task<> run(Entry& entry);
  base::Task<std::string> forward(std::string operation, std::string id);
  base::Task<api::Job> inspect(std::string id);
  base::Task<> admit(std::string id);
  base::Task<std::string> inspectHere(std::string request);
  base::Task<std::string> cancelHere(std::string request);
  Entry& find(std::string_view request);
  static api::Job shown(const Entry& entry);

  Peers& peers_;
  catalog::ApiRoutes::Guard admitVolume_;
  std::deque<std::unique_ptr<Entry>> entries_;
};

class Chores {
 public:
  // `controller` runs the tasks, and is woken when one ends or may be repeated.
  Chores(const catalog::Runtime& runtime, catalog::Controller& controller)
      : loop_(runtime.loop), log_(runtime.log), controller_(controller) {}

  // Drops `task` if the chore with this key is running, or has failed a moment ago. `onEnd` gets
  // the error or an empty string; without it, an error is logged.
  using OnEnd = std::function<void(const std::string& error)>;
  void run(const std::string& key, base::Task<> task, OnEnd onEnd = nullptr,
           base::milliseconds firstRetry = std::chrono::seconds(1));
  bool isRunning(const std::string& key) const { return running_.contains(key); }
  // Lets the chores whose keys end with this run again at once.
  void forgetFailures(const std::string& suffix);
  void clear();

 private:
  base::Task<> carryOut(std::string key, base::Task<> task, OnEnd onEnd,
                        base::milliseconds firstRetry);

  base::Loop& loop_;
  base::Log& log_;
  catalog::Controller& controller_;
  std::set<std::string> running_;
  std::map<std::string, base::Backoff> failed_;
};

}  // namespace storage
