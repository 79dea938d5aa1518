#include "operations/monitoring/history.h"

#include <utility>

#include "base/api_error.h"
#include "base/offload.h"
#include "base/wall_clock.h"
#include "cluster/agent/store_error.h"

namespace monitoring {
namespace {

constexpr size_t maxUnsavedEventBytes = size_t{8} << 20;

std::string whyUnreadable(const cluster::StoreError& error) {
  return std::string("cannot read its stored history: ") + error.what();
}

}  // namespace

History::History(base::Loop& loop, base::Log& log, std::string path, size_t maxBytes)
    : loop_(loop), log_(log), file_(std::make_shared<HistoryFile>(std::move(path), maxBytes)) {}

void History::add(StoredEvent event) {
  if (unsavedEventBytes_ + event.json.size() > maxUnsavedEventBytes) return;
  unsavedEventBytes_ += event.json.size();
  unsavedEvents_.push_back(std::move(event));
}

base::Task<> History::saveIfDue() {
  if (isSaving_) co_return;
  const int64_t minute = roundDown(recent_.newest(), minuteTier.width);
  const bool isDue = std::exchange(savedMinute_, minute) != minute;
  isSaving_ = true;
  const base::ScopeGuard done([this] { isSaving_ = false; });
  co_await save(isDue);
}

base::Task<> History::save(bool withSamples) {
  if (!withSamples && unsavedEvents_.empty()) co_return;
  const base::Semaphore::Permit turn = co_await fileTurns_.acquire(loop_);
  const int64_t through = recent_.newest();
  std::vector<MinuteBucket> minutes;
  if (withSamples) minutes = recent_.unsaved();
  unsavedEventBytes_ = 0;
  auto write = [file = file_, minutes = std::move(minutes),
                events = std::exchange(unsavedEvents_, {}), now = base::unixTime()] {
    try {
      file->write(minutes, events, now);
      return std::string();
    } catch (const cluster::StoreError& error) {
      return std::string(error.what());
    }
  };
  std::string error = co_await base::offload(loop_, std::move(write));
  if (withSamples && error.empty()) recent_.markSaved(through);
  setError(std::move(error));
}

base::Task<> History::clear() {
  const base::Semaphore::Permit turn = co_await fileTurns_.acquire(loop_);
  recent_ = {};
  unsavedEvents_.clear();
  unsavedEventBytes_ = 0;
  auto erase = [file = file_] {
    file->erase();
    return true;
  };
  co_await base::offload(loop_, std::move(erase));
}

void History::setError(std::string error) {
  if (error == error_) return;
  error_ = std::move(error);
  if (error_.empty()) {
    log_.info("saving the monitoring history again");
  } else {
    log_.warn("failed to save the monitoring history", {{"reason", error_}});
  }
}

base::Task<std::string> History::chart(HistoryQuery query, std::string owner) {
  Chart chart(std::move(query));
  std::string warning;
  if (chart.query().start < recent_.start()) {
    const base::Semaphore::Permit turn = co_await fileTurns_.acquire(loop_);
    auto read = [file = file_, query = chart.query(), before = recent_.start()] {
      Chart stored(query);
      file->addTo(stored, before);
      return stored;
    };
    try {
      chart = co_await base::offload(loop_, std::move(read));
    } catch (const cluster::StoreError& error) {
      warning = owner + " " + whyUnreadable(error);
    }
  }
  recent_.addTo(chart);
  co_return chart.encodePart(warning);
}

base::Task<std::string> History::events(EventQuery query) {
  co_await save(false);
  const base::Semaphore::Permit turn = co_await fileTurns_.acquire(loop_);
  auto read = [file = file_, query] { return file->events(query); };
  try {
    co_return co_await base::offload(loop_, std::move(read));
  } catch (const cluster::StoreError& error) {
    throw base::ApiError(500, whyUnreadable(error));
  }
}

}  // namespace monitoring
