#pragma once

// Decides what the relay of `docker drover ui` does with a request. Every user of this host and
// every web page in the browser can reach its port. No I/O; all members are thread-safe.

#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/http.h"

namespace cli {

class UiAccess {
 public:
  enum class Verdict { relay, redirect, createSession, unauthorized, forbidden };

  // Of unused secrets, and of sessions. The oldest is dropped.
  static constexpr size_t maxTokens = 64;

  explicit UiAccess(uint16_t port) : port_(port) {}

  std::string createSecret();
  // Exchanges a secret for a session, once.
  std::optional<std::string> createSession(std::string_view secret);

  // Throws base::HttpError for an invalid target.
  Verdict check(const base::Head& request) const;

 private:
  bool isFromOwnOrigin(const base::Head& request) const;

  const uint16_t port_;
  mutable std::mutex mutex_;
  std::deque<std::string> secrets_;
  std::deque<std::string> sessions_;
};

// Returns the head as droverd receives it: without the session, the origin and cookies.
std::string relayedHead(base::Head request);

}  // namespace cli
