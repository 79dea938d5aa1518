#include "access/signin/run_queue.h"

#include <algorithm>

#include "access/signin/throttle.h"

namespace signin {

RunQueue::Ticket::Ticket(RunQueue& queue, std::string provider, std::string client)
    : queue_(queue) {
  if (std::ranges::count(queue.entries_, provider, &Entry::provider) >= maxPerProvider ||
      std::ranges::count(queue.entries_, client, &Entry::client) >= maxPerClient)
    throw TooManyAttempts("too many sign-ins are in progress", std::chrono::seconds(2));
  entry_ = queue.entries_.insert(queue.entries_.end(), {std::move(provider), std::move(client)});
  queue.fillSlots();
}

RunQueue::Ticket::~Ticket() {
  queue_.entries_.erase(entry_);
  queue_.fillSlots();
}

void RunQueue::fillSlots() {
  auto running = std::ranges::count(entries_, true, &Entry::isRunning);
  for (Entry& next : entries_) {
    if (running == slots) return;
    const auto blocks = [&](const Entry& other) {
      return other.isRunning && !next.provider.empty() && other.provider == next.provider;
    };
    const auto runsSameKind = [&](const Entry& other) {
      return other.isRunning && other.provider.empty() == next.provider.empty();
    };
    if (next.isRunning || std::ranges::any_of(entries_, blocks) ||
        std::ranges::count_if(entries_, runsSameKind) == slotsPerKind)
      continue;
    next.isRunning = true;
    running++;
  }
}

}  // namespace signin
