#include "workloads/apps/templates/format.h"

#include "base/api_error.h"

namespace templates {

const Format& formatNamed(std::string_view name) {
  for (const Format* each : {&nativeFormat, &rancherFormat, &dokployFormat, &portainerFormat}) {
    if (each->name == name) return *each;
  }
  throw base::ApiError(400, "this version of drover cannot read templates of the format " +
                                std::string(name) + "; upgrade this node");
}

}  // namespace templates
