#pragma once

// Has the ports that services publish answered on every node (ingress/ports/service_ports.h), and
// requests sent to their tasks that their own labels ask for (ingress/balancer.h): files for swarm
// mode have Traefik's labels there, and not on containers.

#include "ingress/balancer.h"
#include "ingress/ports/container_ports.h"
#include "ingress/ports/port_service.h"
#include "workloads/services/store/service_directory.h"

namespace services {

// From now on. All must outlive the directory's feed.
void serveServices(ServiceDirectory& directory, ingress::PortService& ports,
                   ingress::ContainerPorts& containerPorts, ingress::Balancer& balancer);

// Returns warnings about the labels that would be ignored, such as by the load balancer.
std::vector<std::string> ingressWarnings(const ServiceSpec& spec,
                                         const ingress::Balancer& balancer);

// Returns why a route of the service does not serve from this node, or an empty string. Another
// proxy may serve the labels of other dialects, so for those only a task that does not respond and
// a mistake count. A route to other servers counts if its labels have changed, and one to other
// containers also if the deploy follows one that has failed.
std::string routeProblemOf(const Service& service, const ServiceDirectory& directory,
                           const ingress::Balancer& balancer, bool followsFailure);

// Returns whether the service is new, or its last update has changed a label with this prefix, on
// the service or on its containers.
bool hasChangedLabels(const Service& service, std::string_view prefix);

}  // namespace services
