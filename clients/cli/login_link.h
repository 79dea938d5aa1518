#pragma once

// The texts that `login` reads: a URL or an invitation link, a fingerprint, and the browser's
// request after a sign-in. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cli {

struct ServerAddress {
  std::string host;  // in lower case; an IPv6 address has no brackets
  uint16_t port = 443;

  std::string authority() const;  // HOST[:PORT]
  std::string url() const { return "https://" + authority(); }
};
// Parses HOST[:PORT].
std::optional<ServerAddress> parseServerAddress(std::string_view text);

struct LoginLink {
  ServerAddress server;
  std::string invitation = {}, caHash = {};  // both are empty for a plain URL
};
// Parses [https://]HOST[:PORT][/PATH][#token=TOKEN&ca=HASH]. Throws UsageError, whose message
// never repeats the text.
LoginLink parseLoginLink(std::string_view text);

// Returns a SHA-256 digest as 64 lower case digits. It may have the prefix "sha256:", and colons.
std::optional<std::string> parseFingerprint(std::string_view text);

// Returns the decoded value of a parameter in "a=1&b=2", or an empty string.
std::string parameterOf(std::string_view query, std::string_view name);

// Returns whether the text is safe as a file's name and in the name of a Docker context.
bool isPlainName(std::string_view text);

}  // namespace cli
