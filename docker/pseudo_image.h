#pragma once

// Images by whose names Rancher's Compose files ask for what droverd does by itself. In a cluster
// they are not pulled: engines get one with a program that only waits (docker/pause.c).

#include <string>
#include <string_view>

#include "base/http_client.h"

namespace docker {

enum class PseudoImage {
  none,
  balancer,  // rancher/load-balancer-service, rancher/lb-service-haproxy
  alias,     // rancher/dns-service
  external,  // rancher/external-service
};
// Whatever its tag.
PseudoImage pseudoImageOf(std::string_view image);

// Has an engine import it under this name; answered like a pull.
base::HttpCall pseudoImageCall(const std::string& image);

}  // namespace docker
