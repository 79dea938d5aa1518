#pragma once

// The routes that configure and list the previews of a stack.

namespace apps {

struct Module;

void addPreviewRoutes(Module& module);

}  // namespace apps
