#pragma once

// The route table: the one place that tells who answers which request. A row names its handlers,
// the members that answer, and what a request does beside.

#include <span>
#include <tuple>
#include <vector>

#include "cluster/catalog/api_routes.h"
#include "proxy/api/access_control.h"
#include "proxy/api/balance_calls.h"
#include "proxy/api/build_calls.h"
#include "proxy/api/client_certificates.h"
#include "proxy/api/container_calls.h"
#include "proxy/api/container_list_calls.h"
#include "proxy/api/create_calls.h"
#include "proxy/api/data_calls.h"
#include "proxy/api/global_calls.h"
#include "proxy/api/image_calls.h"
#include "proxy/api/local_api.h"
#include "proxy/api/log_calls.h"
#include "proxy/api/network_calls.h"
#include "proxy/api/object_calls.h"
#include "proxy/api/peer_api.h"
#include "proxy/api/prune_calls.h"
#include "proxy/api/rename_calls.h"
#include "proxy/api/service_calls.h"
#include "proxy/api/snapshot_calls.h"
#include "proxy/api/swarm_api.h"
#include "proxy/api/system_calls.h"
#include "proxy/api/volume_calls.h"
#include "proxy/api/why_calls.h"
#include "proxy/http/route.h"

namespace proxy {

// Those whose members the rows name. All must outlive it.
struct Handlers {
  std::tuple<AccessControl&, BalanceCalls&, BuildCalls&, ClientCertificates&, ContainerCalls&,
             ContainerListCalls&, CreateCalls&, DataCalls&, GlobalCalls&, ImageCalls&, LocalApi&,
             LogCalls&, NetworkCalls&, ObjectCalls&, PeerApi&, PruneCalls&, RenameCalls&,
             ServiceCalls&, SnapshotCalls&, SwarmApi&, SystemCalls&, VolumeCalls&, WhyCalls&>
      all;
};

// The built-in routes. The last one takes what no other does.
std::span<const Route> routes();

// Returns the built-in routes and the registered ones, which must outlive the result.
std::vector<Route> routesWith(const catalog::ApiRoutes& registered);

}  // namespace proxy
