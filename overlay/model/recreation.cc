#include "overlay/model/recreation.h"

#include <algorithm>

#include "cluster/catalog/moving_name.h"
#include "docker/drawn_address.h"
#include "docker/short_id.h"
#include "overlay/model/endpoint_config.h"
#include "overlay/model/listed_ids.h"

namespace overlay {

bool recreates(std::string_view name, std::string_view id, const catalog::ContainerFacts& old) {
  if (name.empty() || old.names.empty() || !catalog::findLabel(old.labels, composeProjectLabel))
    return false;
  // The name of a replacement for an unhealthy container also has its maker.
  if (name == catalog::movingName(old.names.front(), id)) return true;
  const std::string prefix = std::string(docker::shortId(id)) + "_";
  if (old.names.front() == name) return false;
  return name.starts_with(prefix) || old.names.front() == prefix + std::string(name);
}

std::optional<Address> inheritedAddress(std::string_view endpoint,
                                        const std::vector<std::string>& wanted) {
  const std::optional<Address> address = askedAddresses(endpoint).v4;
  if (!address) return std::nullopt;
  const bool isKept = wanted.empty() ? !askedAddresses(docker::withoutDrawnAddress(endpoint)).v4
                                     : std::ranges::count(wanted, address->text()) > 0;
  return isKept ? address : std::nullopt;
}

}  // namespace overlay
