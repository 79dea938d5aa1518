#pragma once

// The checks of `doctor` that send traffic from a container: which tests each node runs, and what
// their results mean. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "operations/diagnosis/finding.h"

namespace diagnosis {

// The test container of one node.
struct Probe {
  std::string node;  // its name
  std::string address;
  uint16_t publishedPort = 0;  // 0 if it has none
};

struct TrafficTest {
  std::string check;       // of the finding
  std::string kind, host;  // see probe.c
  uint16_t port = 0;
  std::string node = {};  // the name of the other node, if there is one
};

// A documentation address (RFC 5737), which no machine has.
inline constexpr const char* outsideAddress = "192.0.2.1";

// `others` are the containers of the other nodes. `gateway` is that of their network.
// `outsidePort` is 0 on a host without a default route.
std::vector<TrafficTest> trafficTests(const std::vector<Probe>& others, const std::string& gateway,
                                      uint16_t outsidePort);

// By the index of a test; an empty string for one that has passed.
using TrafficErrors = std::map<size_t, std::string>;
// Reads the output of drover-probe.
TrafficErrors readTrafficErrors(std::string_view output);

// If a test has no result, the program did not run to its end, and nothing is claimed.
Findings checkTraffic(const std::vector<TrafficTest>& tests, const TrafficErrors& errors);

// Adds the failures between the containers of an unencrypted network, whose traffic uses `port`.
Findings withUnencrypted(Findings found, const Findings& unencrypted, int port);

}  // namespace diagnosis
