#pragma once

// Rules of routers and steps of middlewares in HAProxy's words. Internal to haproxy_config.h. Pure.

#include <string>

#include "ingress/haproxy/haproxy_writer.h"
#include "labels/routes.h"

namespace ingress::haproxy {

// What follows "if", with a blank before it; empty for a condition that always holds.
std::string testOf(const labels::Condition& condition);

// The lines of a backend that do this. `users`: the name of the userlist, for basic auth.
void write(Writer& out, const labels::Step& step, const std::string& users);

}  // namespace ingress::haproxy
