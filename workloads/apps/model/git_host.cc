#include "workloads/apps/model/git_host.h"

#include <arpa/inet.h>
#include <re2/re2.h>

#include "access/allowlist/exceptions.h"

namespace apps {

GitHost gitHostOf(const std::string& url) {
  GitHost host;
  if (!RE2::FullMatch(url, R"(\w+://(?:[^/@]*@)?(\[[^/\]]*\]|[^/:\[\]]*)(?::(\d+))?/.*)",
                      &host.name, &host.port))
    RE2::FullMatch(url, "[^@/]*@([^:/]*):.*", &host.name);
  if (host.name.starts_with('[')) host.name = host.name.substr(1, host.name.size() - 2);
  if (host.port.empty()) host.port = url.starts_with("https://") ? "443" : "22";
  return host;
}

bool isHostOnlyAddress(const std::string& address) {
  in6_addr parsed{};
  const bool isV6 = ::inet_pton(AF_INET6, address.c_str(), &parsed) == 1;
  if (!isV6 && ::inet_pton(AF_INET, address.c_str(), &parsed) != 1) return true;
  if (isV6 && IN6_IS_ADDR_V4MAPPED(&parsed)) return true;
  for (const char* subnet :
       {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "::/127", "fe80::/10", "fd00:ec2::/32"}) {
    if (allowlist::isInSubnet(address, subnet)) return true;
  }
  return false;
}

}  // namespace apps
