#pragma once

// The labels that publish names in external DNS zones. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "labels/rule.h"

namespace labels {

inline constexpr std::string_view externalDnsLabel = "io.drover.external-dns";
inline constexpr std::string_view rancherDnsLabel = "io.rancher.service.external_dns";
inline constexpr std::string_view rancherDnsTemplateLabel =
    "io.rancher.service.external_dns_name_template";
inline constexpr std::string_view publicIpLabel = "io.drover.public-ip";
inline constexpr std::string_view rancherPublicIpLabel = "io.rancher.host.external_dns_ip";
inline constexpr std::string_view rancherHostDnsLabel = "io.rancher.host.external_dns";

// Returns the name in lower case and without a final dot, or nothing if it is not a host name.
// It may start with "*.". It has no underscores, so it cannot be an ownership or ACME record.
std::optional<std::string> parseDnsName(std::string_view text);

struct DnsRequest {
  bool optsOut = false;  // also for the host names of its routes
  std::vector<std::string> names = {};
  // Rancher's name, which is relative to each zone.
  std::string relativeName = {};
  bool needsPort = false;  // for relativeName
};
// `labels` must include those that identify the stack and the service.
DnsRequest dnsRequestOf(const Labels& labels, std::string_view environment);

struct Reading;
void checkExternalDns(Reading& reading);

}  // namespace labels
