#include "access/signin/run_queue.h"

#include <algorithm>

#include "access/signin/throttle.h"

namespace signin {
namespace {

constexpr std::chrono::seconds longestWait(15), retryWhenFull(2), retryAfterWait(10);

base::Task<base::Semaphore::Permit> slotOf(base::Loop& loop, base::Semaphore& slots,
                                           base::Time deadline) {
  std::optional<base::Semaphore::Permit> slot = co_await slots.acquireBy(loop, deadline);
  if (!slot) throw TooManyAttempts("too many sign-ins are in progress", retryAfterWait);
  co_return std::move(*slot);
}

}  // namespace

base::Task<RunQueue::Ticket> RunQueue::enter(base::Loop& loop, std::string provider,
                                             std::string client) {
  if (std::ranges::count(entries_, provider, &Entry::provider) >= maxPerProvider ||
      std::ranges::count(entries_, client, &Entry::client) >= maxPerClient)
    throw TooManyAttempts("too many sign-ins are in progress", retryWhenFull);
  const auto entry = entries_.insert(entries_.end(), {provider, std::move(client)});
  Ticket ticket{base::ScopeGuard([this, entry] { leave(entry); }), {}, {}};
  const base::Time deadline = loop.now() + longestWait;
  if (!provider.empty()) {
    base::Semaphore& own = ofProvider_.try_emplace(provider, 1).first->second;
    base::Semaphore::Permit slot = co_await slotOf(loop, own, deadline);
    ticket.ofProvider.emplace(std::move(slot));
  }
  base::Semaphore& shared = provider.empty() ? ofPasswords_ : ofProviders_;
  base::Semaphore::Permit slot = co_await slotOf(loop, shared, deadline);
  ticket.ofKind.emplace(std::move(slot));
  co_return ticket;
}

void RunQueue::leave(std::list<Entry>::iterator entry) {
  if (std::ranges::count(entries_, entry->provider, &Entry::provider) == 1)
    ofProvider_.erase(entry->provider);
  entries_.erase(entry);
}

}  // namespace signin
