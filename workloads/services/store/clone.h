#pragma once

// Services that stand beside others, with another image or other settings, and can take their place
// from one moment to the next, or bit by bit. A clone says of whom it is one by a label of the
// service, and gets nothing of what its original is asked until that one names it by another:
//
//   io.drover.clone-of      of the clone: the original, by name or id
//   io.drover.route-to      of the original: the clone whose tasks answer for it, and if these are
//   not
//                           all, how often: web-2=10%
//
// Both are labels of services, not of their containers, so that no task is replaced. Pure.

#include <string>
#include <string_view>

#include "ingress/ports/service_ports.h"
#include "workloads/services/store/service_directory.h"

namespace services {

// What a clone of this one is to be, ServiceSpec, JSON: the same with these changes, which are a
// merge patch (RFC 7396). The ports and aliases of the original stay its own; without a name it is
// NAME-clone. Not an object if the changes are none.
std::string cloneSpec(std::string_view original, std::string_view changes);

// Of services that have clones.
ingress::ServiceAnswerers answerers(const ServiceDirectory::Services& services);
// How many of a hundred requests each of those gets that have an original, or clones.
ingress::Answerers sharesOf(const ingress::ServiceAnswerers& answerers);

}  // namespace services
