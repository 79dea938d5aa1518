#pragma once

// The routes under /drover/alerts.

#include "cluster/catalog/api_routes.h"
#include "cluster/catalog/object_store.h"

namespace alerts {

// `store` and `nodes` must outlive the routes.
void addAlertRoutes(catalog::ApiRoutes& routes, catalog::ObjectStore& store,
                    const cluster::Nodes& nodes);

}  // namespace alerts
