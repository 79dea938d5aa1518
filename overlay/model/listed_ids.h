#pragma once

// Compose recreates a container unless the list of containers shows it with the ID that the list of
// networks has for the network's name. Where several networks have one name, only one of them is
// listed, so the containers of the others are listed with its ID. Pure.

#include <map>
#include <string>

namespace overlay {

inline constexpr const char* composeProjectLabel = "com.docker.compose.project";

struct ListedId {
  std::string id;
  // The Compose project that has created the omitted network, if any. It finds that network by its
  // labels, so its containers keep the real ID.
  std::string project;
  bool operator==(const ListedId&) const = default;
};
using ListedIds = std::map<std::string, ListedId, std::less<>>;  // by the omitted network's ID

// Returns the response to GET /containers/json with these IDs replaced.
std::string withListedNetworkIds(std::string list, const ListedIds& ids);

}  // namespace overlay
