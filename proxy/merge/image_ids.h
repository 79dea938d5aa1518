#pragma once

// Shows one ID for an image whose copies have different IDs (cluster/catalog/image_copies.h).
// Clients such as Compose and Ansible compare a container's image ID with the ID of its tag. Pure.

#include <string>
#include <string_view>

#include "cluster/catalog/image_copies.h"

namespace proxy {

// Returns `json` with the shown ID in every member called `member`, at any depth. `json` is an
// engine's response, which has no white space between a name and its value.
std::string withShownImageIds(std::string json, std::string_view member,
                              const catalog::ShownImageIds& ids);

}  // namespace proxy
