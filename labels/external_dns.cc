#include "labels/external_dns.h"

#include <algorithm>

#include "labels/identity.h"
#include "labels/keys.h"
#include "labels/quantity.h"
#include "labels/text.h"

namespace labels {
namespace {

// Leaves room in the 253 bytes of a name for the prefixes of ownership and ACME records.
constexpr size_t maxDnsName = 235, maxDnsLabel = 63, maxDnsNames = 100;

bool isHostCharacter(char each) {
  return (each >= 'a' && each <= 'z') || (each >= '0' && each <= '9') || each == '-';
}

void fillIn(std::string& text, std::string_view placeholder, std::string_view name) {
  std::string value = lowered(name.substr(0, maxDnsLabel));
  std::ranges::replace_if(
      value, [](char each) { return !isHostCharacter(each); }, '-');
  for (size_t at = 0; (at = text.find(placeholder, at)) != std::string::npos; at += value.size())
    text.replace(at, placeholder.size(), value);
}

}  // namespace

std::optional<std::string> parseDnsName(std::string_view text) {
  std::string name = lowered(trimmed(text));
  if (name.ends_with('.')) name.pop_back();
  const std::string_view host = std::string_view(name).substr(name.starts_with("*.") ? 2 : 0);
  const auto isLabel = [](const Part& each) {
    return !each.text.empty() && each.text.size() <= maxDnsLabel && each.text.front() != '-' &&
           each.text.back() != '-';
  };
  const auto isAllowed = [](char each) { return each == '.' || isHostCharacter(each); };
  if (host.empty() || name.size() > maxDnsName || !std::ranges::all_of(host, isAllowed) ||
      !std::ranges::all_of(parts(host, '.'), isLabel))
    return std::nullopt;
  return name;
}

DnsRequest dnsRequestOf(const Labels& labels, std::string_view environment) {
  const auto valueOf = [&labels](std::string_view key) {
    const auto found = labels.find(key);
    return found == labels.end() ? std::string_view() : trimmed(found->second);
  };
  const std::string_view names = valueOf(externalDnsLabel), policy = valueOf(rancherDnsLabel);
  const std::optional<bool> isOn = parseBoolean(names);
  if (isOn == false || policy == "never") return {true};
  DnsRequest request;
  for (const Part& each : parts(isOn ? "" : names)) {
    if (request.names.size() < maxDnsNames) request.names.push_back(lowered(each.text));
  }
  std::string name(valueOf(rancherDnsTemplateLabel).substr(0, maxDnsName));
  if (policy.empty() && name.empty()) return request;
  if (name.empty()) name = "%{{service_name}}.%{{stack_name}}.%{{environment_name}}";
  const Identity identity = identityOf(labels);
  fillIn(name, "%{{service_name}}", identity.service);
  fillIn(name, "%{{stack_name}}", identity.project);
  fillIn(name, "%{{environment_name}}", environment);
  request.relativeName = lowered(name);
  request.needsPort = policy != "always";
  return request;
}

void checkExternalDns(Reading& reading) {
  if (parseBoolean(trimmed(reading.value))) return;
  const std::vector<Part> names = parts(reading.value);
  if (names.size() > maxDnsNames) throw BadValue{0, "there can be at most 100 names"};
  for (const Part& each : names) {
    if (!parseDnsName(each.text) || !each.text.contains('.'))
      throw BadValue{each.at, shown(each.text) + " is not a host name such as www.example.com"};
  }
}

}  // namespace labels
