#include "pools/module.h"

namespace pools {

Module::Module(catalog::Context&, scheduler::Module&, orchestrator::Module&, services::Module&,
               storage::Module&, monitoring::Module&, providers::Module&) {}

}  // namespace pools
