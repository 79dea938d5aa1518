#include "access/auth/browser_session.h"

#include <algorithm>

namespace auth {
namespace {

constexpr std::string_view cookiePrefix = "__Host-drover=";

// Returns what follows `prefix` in the first item of a header's list that starts with it.
std::string_view itemAfter(const base::Head& request, std::string_view header, char separator,
                           std::string_view prefix) {
  for (std::string_view list = request.find(header).value_or(""); !list.empty();) {
    std::string_view item = list.substr(0, list.find(separator));
    list.remove_prefix(std::min(list.size(), item.size() + 1));
    item.remove_prefix(std::min(item.size(), item.find_first_not_of(' ')));
    if (item.starts_with(prefix)) return item.substr(prefix.size());
  }
  return {};
}

}  // namespace

std::string sessionCookieLine(std::string_view half, int64_t lifetime) {
  return "Set-Cookie: " + std::string(cookiePrefix).append(half) +
         "; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=" + std::to_string(lifetime) +
         "\r\n";
}

std::string_view cookieHalf(const base::Head& request) {
  return itemAfter(request, "Cookie", ';', cookiePrefix);
}

std::string_view subprotocolHalf(const base::Head& request) {
  return itemAfter(request, "Sec-WebSocket-Protocol", ',', "drover.session.");
}

}  // namespace auth
