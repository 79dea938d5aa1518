#pragma once

// Rejects a client's request that would remove a locked object or change a system object
// (docker/protection.h). droverd's own updates, failovers and drains do not pass through here.

#include "cluster/catalog/container_index.h"
#include "cluster/nodes.h"
#include "cluster/records.h"
#include "docker/filtered_query.h"
#include "proxy/http/route.h"
#include "workloads/services/spec/service.h"

namespace proxy {

// Whether the request has the header that lifts protection.
bool liftsProtection(const Exchange& exchange);
// Whether a list with these filters leaves out system objects.
bool hidesSystemObjects(const Exchange& exchange, const docker::FilteredQuery& query);

// Each of these throws base::ApiError with status 409.
// `match` is a call on one container, after its name has been resolved (ObjectCalls::owner).
// `inspection` is used for a container that is too new to be in the index.
void guardContainer(const Exchange& exchange, const RouteMatch& match, std::string_view inspection,
                    const catalog::ContainerIndex& index, const cluster::Nodes& nodes);
// For a removal that includes the container's anonymous volumes.
void guardAnonymousVolumes(const Exchange& exchange, const catalog::ContainerFacts& container,
                           const cluster::Node& node, const cluster::Records& records);
void guardService(const Exchange& exchange, const services::Service& service);
void guardVolume(const Exchange& exchange, const std::string& name, const cluster::Node& node,
                 const cluster::Records& records);

}  // namespace proxy
