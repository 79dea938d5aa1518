#pragma once

// What a container is called on the cluster's networks beside its own name, and whom it asks for
// other names, as only an inspection tells. Pure.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "docker/kept_names.h"

namespace catalog {

struct ContainerNames {
  std::string hostname;                                     // if the client gave one
  std::map<std::string, std::vector<std::string>> aliases;  // by the network's name
  std::vector<std::string> nameServers;                     // that the client gave
  std::vector<docker::Link> links;                          // others, as it knows them

  bool operator==(const ContainerNames&) const = default;
};

// Of the engine's answer to an inspection. None for a container that is on no network of the
// cluster: it has no address for as long as it exists.
ContainerNames namesOf(std::string_view id, std::string_view inspection);

// As it stands in a container's record; empty if there is nothing to say:
//
//   {"Hostname":"db1","Aliases":{"app":["db","database"]},"Dns":["10.0.0.1"],"Links":["a:b"]}
std::string encode(const ContainerNames& names);
ContainerNames decodeContainerNames(std::string_view json);

}  // namespace catalog
