#pragma once

// Keeps an admin's push or tag from vouching for an image that has replaced the admin's build.

#include <string>
#include <string_view>

#include "cluster/catalog/locator.h"
#include "workloads/orchestrator/images/admin_images.h"

namespace proxy {

// Throws base::ApiError with status 409 if an admin last built or tagged another image than `id`
// under `name`.
void requireUnmovedTag(const orchestrator::AdminImages& adminImages, catalog::Locator& locator,
                       const std::string& name, const std::string& id);
// Throws likewise if `source` is both the beginning of an image's ID and a tag, which an engine
// would prefer. Any member can create such a tag.
void requireUnambiguousImage(catalog::Locator& locator, const std::string& source);
// The same as requireUnmovedTag() for each tag of the repository in an engine's list of images.
void requireUnmovedTags(const orchestrator::AdminImages& adminImages, catalog::Locator& locator,
                        std::string_view repository, std::string_view images);

}  // namespace proxy
