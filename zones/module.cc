#include "zones/module.h"

namespace zones {

Module::Module(catalog::Context&, ingress::Module&, services::Module&, providers::Module&) {}

}  // namespace zones
