#pragma once

// A prune or a cleanup removes objects that its request does not name, so the guard has not judged
// them. It must leave those that the caller could not remove by name.

#include <string>

#include "cluster/catalog/restrictions.h"
#include "proxy/http/exchange.h"

namespace proxy {

// `name` is a container's ID, or the name of a network or a volume. An object that cannot be judged
// now, because a node does not respond, stays. The references must outlive the task.
base::Task<bool> mayRemove(const Exchange& exchange, const catalog::Restrictions& restrictions,
                           allowlist::Reference::Kind kind, std::string name);

}  // namespace proxy
