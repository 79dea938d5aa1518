#pragma once

// The functions of workloads/services/spec for specs that a test writes as text.

#include <string>
#include <string_view>

#include "workloads/services/spec/service.h"
#include "workloads/services/spec/spec_json.h"

namespace services {

inline Spec readSpec(std::string_view json) {
  return readSpec(ServiceSpec(json));
}
inline std::string specFault(std::string_view json) {
  return validate(ServiceSpec(json)).why();
}
inline std::string normalizedSpec(std::string_view json) {
  return normalizedSpec(ServiceSpec(json)).text();
}
inline std::string specWithDefaults(std::string_view json) {
  return specWithDefaults(ServiceSpec(json)).text();
}
inline std::string revisionOf(std::string_view json) {
  return revisionOf(ServiceSpec(json));
}
inline void setSpec(Service& service, std::string_view json) {
  setSpec(service, ServiceSpec(json));
}

}  // namespace services
