#include "alerts/module.h"

namespace alerts {

Module::Module(catalog::Context&, overlay::Module&, ingress::Module&, services::Module&,
               hooks::Module&, storage::Module&, const monitoring::Module&) {}

}  // namespace alerts
