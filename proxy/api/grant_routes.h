#pragma once

// /drover/access/grants: lists and revokes the roles, credentials and webhooks that a user has
// given to others.

#include "access/auth/site.h"

namespace proxy {

// `site` must outlive the routes.
void addGrantRoutes(auth::Site& site);

}  // namespace proxy
