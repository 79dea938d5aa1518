#pragma once

// Rancher's load balancers in a Compose file: a container that does nothing, and whose ports, links
// and labels become routes of every node. Pure.

#include "docker/create_request.h"
#include "labels/routes.h"

namespace labels {

// For the images of docker/pseudo_image.h: keeps in labels what the request's ports and links
// say, and has the engine publish nothing. Changes no other request.
void keepPseudoContainer(docker::CreateRequest& request);

// Adds what the labels of such a container ask for. Throws Problem.
void readRancherBalancer(const RouteSource& source, Routes& routes);

}  // namespace labels
