#include "operations/diagnosis/traffic_checks.h"

#include <algorithm>
#include <sstream>

#include "overlay/model/service_address.h"

namespace diagnosis {
namespace {

constexpr uint16_t probePort = 7;

Finding failureOf(const TrafficTest& test, const std::string& error) {
  const std::string exceptions = "keep the setting firewall_exceptions on, and ";
  const std::string service = overlay::serviceAddress.text();
  if (test.check == "containers")
    return failure(
        test.check, "a container cannot reach one on " + test.node + ": " + error,
        "if the mesh check passes, " + exceptions +
            "remove the firewall rules of both hosts that drop traffic on drv-* devices");
  if (test.check == "dns")
    return failure(test.check, "a container cannot resolve the cluster's names: " + error,
                   exceptions + "allow UDP port " + std::to_string(overlay::nameServerPort.served) +
                       " from drv-b* devices to " + service);
  if (test.check == "metadata")
    return failure(test.check, "a container cannot reach the metadata service: " + error,
                   exceptions + "allow TCP port " + std::to_string(overlay::metadataPort.served) +
                       " from drv-b* devices to " + service);
  if (test.check == "ports")
    return failure(
        test.check,
        "this node does not forward a port that is published on " + test.node + ": " + error,
        "if the mesh check passes, " + exceptions +
            "allow forwarding to and from drv-wg and drv-clients on both hosts");
  return failure(test.check, "a container cannot reach other machines: " + error,
                 "allow forwarding from drv-b* devices, and run \"systemctl restart docker\" to "
                 "restore Docker Engine's NAT rules");
}

}  // namespace

std::vector<TrafficTest> trafficTests(const std::vector<Probe>& others, const std::string& gateway,
                                      uint16_t outsidePort) {
  // Only droverd resolves this name.
  std::vector<TrafficTest> tests{
      {"dns", "dns", "drover", overlay::nameServerPort.asked},
      {"metadata", "http", overlay::serviceAddress.text(), overlay::metadataPort.asked}};
  for (const Probe& each : others)
    tests.push_back({"containers", "tcp", each.address, probePort, each.node});
  const auto published =
      std::ranges::find_if(others, [](const Probe& each) { return each.publishedPort != 0; });
  // The gateway is an address of the container's own host.
  if (published != others.end())
    tests.push_back({"ports", "tcp", gateway, published->publishedPort, published->node});
  if (outsidePort != 0) tests.push_back({"outbound", "hop", outsideAddress, outsidePort});
  return tests;
}

TrafficErrors readTrafficErrors(std::string_view output) {
  TrafficErrors errors;
  std::istringstream lines{std::string(output)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    size_t index = 0;
    std::string result;
    if (words >> index >> std::ws && std::getline(words, result, '\r') && !result.empty())
      errors[index] = result == "ok" ? "" : result;
  }
  return errors;
}

Findings checkTraffic(const std::vector<TrafficTest>& tests, const TrafficErrors& errors) {
  Findings found;
  for (size_t i = 0; i < tests.size(); i++) {
    if (!errors.contains(i))
      return {warning("containers", "container traffic was not tested: the test container ended",
                      "check that Docker Engine runs on that node, and run doctor again")};
    if (!errors.at(i).empty()) found.push_back(failureOf(tests[i], errors.at(i)));
  }
  for (const Finding& each : {ok("containers", "containers on different nodes reach each other"),
                              ok("dns", "containers resolve the cluster's names"),
                              ok("metadata", "containers reach the metadata service"),
                              ok("ports", "published ports are forwarded to other nodes"),
                              ok("outbound", "containers' traffic leaves through NAT")}) {
    if (std::ranges::contains(tests, each.check, &TrafficTest::check) &&
        !std::ranges::contains(found, each.check, &Finding::check))
      found.push_back(each);
  }
  return found;
}

Findings withUnencrypted(Findings found, const Findings& unencrypted, int port) {
  for (Finding each : unencrypted) {
    if (each.check != "containers" || each.severity == Severity::ok) continue;
    const auto isOfNode = [&each](const Finding& other) {
      return other.check == each.check && other.node == each.node;
    };
    std::erase_if(found, [&isOfNode](const Finding& other) {
      return isOfNode(other) && other.severity == Severity::ok;
    });
    each.message.insert(0, "on an unencrypted network, ");
    if (each.severity == Severity::failure)
      each.remedy = "allow UDP port " + std::to_string(port) +
                    " between the nodes, and check their --data-path-addr";
    found.push_back(std::move(each));
  }
  return found;
}

}  // namespace diagnosis
