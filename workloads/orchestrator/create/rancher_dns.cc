#include "workloads/orchestrator/create/rancher_dns.h"

#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "overlay/model/service_address.h"

namespace orchestrator {
namespace {

// The last line `search` or `domain` counts (resolv.conf(5)).
std::vector<std::string> searchDomainsIn(std::string_view resolvConf) {
  std::vector<std::string> domains;
  std::istringstream lines{std::string(resolvConf)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string keyword;
    words >> keyword;
    if (keyword == "search" || keyword == "domain")
      domains.assign(std::istream_iterator<std::string>(words), {});
  }
  return domains;
}

}  // namespace

void applyRancherDns(docker::CreateRequest& request, const labels::Policy& policy,
                     std::string_view resolvConf) {
  if (policy.clusterDns == true && request.networkMode() == "host") {
    docker::NameServers asked = request.nameServers();
    std::vector<std::string> servers = asked.servers.value_or(std::vector<std::string>());
    std::erase(servers, overlay::serviceAddress.text());
    servers.insert(servers.begin(), overlay::serviceAddress.text());
    request.setNameServers({std::move(servers), std::move(asked.options)});
  }
  if (policy.dnsPriority == labels::DnsPriority::serviceLast) {
    std::vector<std::string> domains = request.searchDomains();
    if (domains.empty()) domains = searchDomainsIn(resolvConf);
    std::erase(domains, ".");
    std::erase(domains, "rancher.internal");
    domains.emplace_back("rancher.internal");
    request.setSearchDomains(domains);
    // Engines write ndots:0, with which musl searches no domain.
    docker::NameServers asked = request.nameServers();
    if (!asked.options) asked.options.emplace();
    std::erase(*asked.options, "ndots:1");
    asked.options->emplace_back("ndots:1");
    request.setNameServers(asked);
  }
}

}  // namespace orchestrator
