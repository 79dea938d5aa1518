#include "access/signin/throttle.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/digest.h"
#include "base/text.h"

namespace signin {
namespace {

int64_t wholeSeconds(base::milliseconds wait) {
  return std::chrono::ceil<std::chrono::seconds>(wait).count();
}

}  // namespace

TooManyAttempts::TooManyAttempts(const std::string& cause, base::milliseconds wait)
    : TooManyRequests(cause + "; try again in " + std::to_string(wholeSeconds(wait)) + " s",
                      wholeSeconds(wait)) {}

void FailureCounts::update(Count& count, uint64_t newFailures, base::Time now) const {
  const int64_t periods = (now - count.forgivenUntil) / longest_;
  count.forgivenUntil += periods * longest_;
  count.failures -= std::min(count.failures, static_cast<uint64_t>(periods));
  count.failures += newFailures;
  if (count.failures < free_) return;
  const base::Backoff delays(std::chrono::seconds(1), longest_);
  count.nextAttempt = now + delays.delayAfter(count.failures - free_);
}

base::milliseconds FailureCounts::waitOf(const std::string& key, base::Time now) const {
  const auto found = index_.find(key);
  return found == index_.end() ? base::milliseconds(0)
                               : std::max(found->second->nextAttempt, now) - now;
}

void FailureCounts::begin(const std::string& key, base::Time now) {
  if (const auto found = index_.find(key); found != index_.end()) update(*found->second, 0, now);
}

void FailureCounts::fail(const std::string& key, base::Time now) {
  auto [found, isNew] = index_.try_emplace(key);
  if (isNew) found->second = counts_.insert(counts_.end(), {.key = key, .forgivenUntil = now});
  counts_.splice(counts_.end(), counts_, found->second);
  update(counts_.back(), 1, now);
  if (index_.size() > maxKeys) forget(counts_.front().key);
}

void FailureCounts::forget(const std::string& key) {
  const auto found = index_.find(key);
  if (found == index_.end()) return;
  counts_.erase(found->second);
  index_.erase(found);
}

std::string networkOf(const std::string& address) {
  in6_addr bytes{};
  if (::inet_pton(AF_INET6, address.c_str(), &bytes) != 1 || IN6_IS_ADDR_V4MAPPED(&bytes))
    return address;
  std::fill(bytes.s6_addr + 8, bytes.s6_addr + 16, 0);
  char text[INET6_ADDRSTRLEN] = "";
  ::inet_ntop(AF_INET6, &bytes, text, sizeof text);
  return text;
}

Throttle::Attempt::Attempt(std::string_view provider, std::string_view name,
                           const std::string& address)
    : network(networkOf(address)) {
  // A directory ignores the case of a name and its surplus spaces.
  std::string plain = base::lowered(name);
  std::erase(plain, ' ');
  nameAndNetwork = base::sha256(network + " " + std::string(provider) + " " + plain);
}

void Throttle::begin(const Attempt& attempt, base::Time now) {
  const base::milliseconds wait =
      std::max(names_.waitOf(attempt.nameAndNetwork, now), networks_.waitOf(attempt.network, now));
  if (wait.count() > 0) throw TooManyAttempts("too many wrong passwords", wait);
  names_.begin(attempt.nameAndNetwork, now);
  networks_.begin(attempt.network, now);
}

void Throttle::end(const Attempt& attempt, bool hasSucceeded, base::Time now) {
  if (hasSucceeded) {
    names_.forget(attempt.nameAndNetwork);
  } else {
    names_.fail(attempt.nameAndNetwork, now);
    networks_.fail(attempt.network, now);
  }
}

}  // namespace signin
