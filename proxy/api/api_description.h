#pragma once

// The OpenAPI document of the routes that droverd adds to Docker's API.

#include <string>

#include "cluster/catalog/api_routes.h"

namespace proxy {

// Describes those of them that are rows in routes.cc, and adds the route that serves the document.
void addApiDescription(catalog::ApiRoutes& routes);

std::string openApiDocument(const catalog::ApiRoutes& routes);

}  // namespace proxy
