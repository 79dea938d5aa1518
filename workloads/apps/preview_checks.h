#pragma once

// The checks that every deploy of a preview must pass, regardless of the caller's role.

#include "workloads/apps/sources.h"
#include "workloads/apps/stack_access.h"

namespace apps {

bool isPreview(const catalog::ObjectStore& store, const std::string& stack);

// Returns the stacks that the previews of this stack have created.
std::vector<std::string> previewStacksOf(const catalog::ObjectStore& store, const Stacks& stacks,
                                         const std::string& parent);

// Returns why the stack's previews are at risk if it follows `remote` from now on, or "".
std::string whyRelinkRisksPreviews(const catalog::ObjectStore& store, const Stack& stack,
                                   const GitRemote& remote);

// Any user who can push a branch writes these files. Throws base::ApiError unless they pass the
// allow-list, refer only to the preview's own objects, and have routes only for hosts of their own.
void confinePreview(const Site& site, const StackAccess& access, Draft& draft);

}  // namespace apps
