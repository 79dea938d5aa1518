#include "apps/model/removals.h"

#include <algorithm>
#include <set>

#include "apps/model/writers.h"
#include "services/spec/spec.h"
#include "services/spec/spec_json.h"

namespace apps {
namespace {

// Returns what only one service should have at a time.
std::set<std::string> possessionsOf(const std::string& text) {
  std::set<std::string> held;
  const services::Spec spec = services::readSpec(services::ServiceSpec(text));
  for (const services::ServicePort& each : spec.ports) {
    if (each.published != 0)
      held.insert("port " + std::to_string(each.published) + "/" + each.protocol);
  }
  for (const services::ServiceNetwork& network : spec.networks) {
    for (const std::string& each : network.aliases) held.insert("alias " + each);
  }
  for (const auto& each : writerOfService(text).sources) held.insert("data " + each.first);
  return held;
}

bool hasReservation(const std::string& text) {
  return services::readSpec(services::ServiceSpec(text)).reserve != labels::Resources();
}

}  // namespace

bool isInTheWay(const std::string& name, const StackSpecs& live, const StackSpecs& wanted) {
  const std::string& dropped = live.services.at(name);
  const std::set<std::string> held = possessionsOf(dropped);
  return std::ranges::any_of(wanted.services, [&](const auto& service) {
    std::set<std::string> gained = possessionsOf(service.second);
    const auto before = live.services.find(service.first);
    if (before != live.services.end()) {
      for (const std::string& each : possessionsOf(before->second)) gained.erase(each);
    } else if (hasReservation(dropped) && hasReservation(service.second)) {
      return true;
    }
    return std::ranges::find_first_of(gained, held) != gained.end();
  });
}

}  // namespace apps
