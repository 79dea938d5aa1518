#include "monitoring/module.h"

namespace monitoring {

Module::Module(catalog::Context&, ingress::Module&, services::Module&, const HistorySettings&,
               const std::string&) {}

}  // namespace monitoring
