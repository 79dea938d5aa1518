#pragma once

// The routes under /drover/stacks.

namespace apps {

struct Module;

void addStackRoutes(Module& module);

}  // namespace apps
