#pragma once

// What an image may contribute to a container where members can tag and load images. Pure.

#include <map>
#include <string>
#include <string_view>

#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"
#include "docker/create_request.h"

namespace orchestrator {

// Judges a request that may have droverd's additions and an engine's defaults. Its runtime and its
// log driver count as defaults, because they give an image nothing.
allowlist::Verdict judgeRequest(const docker::CreateRequest& request,
                                const allowlist::Rules& rules);

// Returns whether this is a digest or a whole ID, which nobody can move to another image.
bool namesContent(std::string_view image);

// Returns the name by digest, or the ID, of what a pull or an import of `image` has stored. Empty
// if its lines of progress do not say.
std::string pulledContent(std::string_view image, std::string_view progress);

// Returns why a protected container cannot use the tag `image`, and the remedy. `id` is what the
// tag means now, or empty. `wasSet` says whether an admin has built or tagged an image under the
// name.
std::string whyUnconfirmed(const std::string& image, const std::string& id, bool wasSet,
                           const std::string& environment);

// The same if a node still has the admin's image, whose ID is `built`.
std::string whyMoved(const std::string& image, const std::string& built);

// Returns why a service cannot get the registry's image while the tag means an admin's build.
std::string whyNotPinned(const std::string& image);

// As docker::useImageId(), but a request that is by ID already keeps the name in its label.
void useKnownImageId(docker::CreateRequest& request, const std::string& id);

// Returns the labels in the inspection of an image or a container that the request does not set.
std::map<std::string, std::string> inheritedLabels(std::string_view inspection,
                                                   const docker::CreateRequest& request);

// A preview's files are checked when it is deployed, but its image is not known then. Returns why
// the container must not inherit from this image, or an empty string.
std::string whyUnfitForPreview(std::string_view inspection, const docker::CreateRequest& request);

}  // namespace orchestrator
