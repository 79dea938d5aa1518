#pragma once

// Finds the IDs of the user that a container runs as. Pure.

#include <cstdint>
#include <optional>
#include <string_view>

namespace services {

struct UserIds {
  uint32_t user = 0, group = 0;
  bool operator==(const UserIds&) const = default;
};

// `given` is USER[:GROUP], and `passwd` is the image's /etc/passwd. A group that is not a number
// stands for the user's own. Returns nothing for a name that the file does not have.
std::optional<UserIds> resolveUser(std::string_view given, std::string_view passwd);

// Returns whether the text of /etc/passwd or /etc/group has an entry with this name.
bool hasEntryNamed(std::string_view name, std::string_view file);

// Returns the first regular file of a tar archive, or an empty text.
std::string_view firstFileOfArchive(std::string_view archive);

}  // namespace services
