#include "clients/cli/login_link.h"

#include <algorithm>

#include "base/text.h"
#include "base/url.h"
#include "clients/cli/errors.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

constexpr size_t maxLoginLink = 4096, maxPlainName = 253;  // bytes

bool consistsOf(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == text.npos;
}

}  // namespace

std::string ServerAddress::authority() const {
  const std::string name = !host.contains(':') ? host : "[" + host + "]";
  return port == ServerAddress().port ? name : name + ":" + std::to_string(port);
}

std::optional<ServerAddress> parseServerAddress(std::string_view text) {
  const bool isIpv6 = text.starts_with('[');
  const size_t end = text.find(isIpv6 ? ']' : ':');
  if (isIpv6 && end == text.npos) return std::nullopt;
  ServerAddress address{base::lowered(std::string(text.substr(isIpv6, end - isIpv6)))};
  if (isIpv6 ? !consistsOf(address.host, "0123456789abcdef:.") || !address.host.contains(':')
             : !isPlainName(address.host))
    return std::nullopt;
  const std::string_view rest = end == text.npos ? "" : text.substr(end + isIpv6);
  if (rest.empty()) return address;
  if (rest.front() != ':' || !consistsOf(rest.substr(1), "0123456789")) return std::nullopt;
  const int64_t port = parseInteger(rest.substr(1)).value_or(0);
  if (port == 0 || port > UINT16_MAX) return std::nullopt;
  address.port = static_cast<uint16_t>(port);
  return address;
}

LoginLink parseLoginLink(std::string_view text) {
  constexpr std::string_view scheme = "https://";
  if (text.size() > maxLoginLink) throw UsageError("the URL is longer than 4,096 characters");
  if (text.starts_with(scheme)) {
    text.remove_prefix(scheme.size());
  } else if (text.contains("://")) {
    throw UsageError("the URL must start with https://; use the address of web_listen");
  }
  const std::optional<ServerAddress> server =
      parseServerAddress(text.substr(0, text.find_first_of("/?#")));
  if (!server) throw UsageError("the URL must have the form https://HOST[:PORT]");
  const size_t hash = text.find('#');
  const std::string_view fragment = hash == text.npos ? "" : text.substr(hash + 1);
  LoginLink link{*server, parameterOf(fragment, "token"),
                 parseFingerprint(parameterOf(fragment, "ca")).value_or("")};
  const bool isLink = !link.invitation.empty() || text.substr(0, hash).ends_with("/invitation");
  if (isLink && (link.invitation.empty() || link.caHash.empty()))
    throw UsageError("the link is incomplete; copy all of it, and put it in quotes");
  return link;
}

std::optional<std::string> parseFingerprint(std::string_view text) {
  std::string digits = base::lowered(std::string(text));
  if (digits.starts_with("sha256:")) digits.erase(0, digits.find(':'));
  std::erase(digits, ':');
  if (digits.size() != 64 || !consistsOf(digits, "0123456789abcdef")) return std::nullopt;
  return digits;
}

std::string parameterOf(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    if (pair.starts_with(name) && pair.substr(name.size()).starts_with('='))
      return base::decodeQueryValue(pair.substr(name.size() + 1)).value_or("");
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
  }
  return {};
}

bool isPlainName(std::string_view text) {
  return consistsOf(text, "abcdefghijklmnopqrstuvwxyz0123456789._-") &&
         text.size() <= maxPlainName && text.find_first_of("._-") != 0;
}

}  // namespace cli
