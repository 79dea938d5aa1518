#pragma once

// A join token that expires and can be used a limited number of times. The cluster stores it as the
// object join-token/<ID>, where the ID is the hash of the token's secret. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace cluster {

inline constexpr std::string_view joinTokenObjects = "join-token/";

struct LimitedToken {
  int64_t expires = 0;  // seconds since 1970
  uint64_t usesLeft = 1;
  std::map<std::string, std::string> labels;  // for each node that joins with it
  bool operator==(const LimitedToken&) const = default;
};

std::string joinTokenId(std::string_view secret);
std::string joinTokenKey(std::string_view id);

std::string encode(const LimitedToken& token);
std::optional<LimitedToken> decodeLimitedToken(std::string_view json);

// Returns why the token admits no node at `now`, or an empty string. Pass no token if the cluster
// has none with the presented ID.
std::string whyUnusable(const std::optional<LimitedToken>& token, int64_t now);

}  // namespace cluster
