#pragma once

// One entry of the engine's container list as droverd shows it: with its current status, with the
// health that the nodes have found, and with the members of the client's API version. Pure.

#include <cstddef>
#include <string>
#include <string_view>

namespace docker {

// Where a member stands in an entry's JSON, from its name to the end of its value. Empty: absent.
struct MemberSpan {
  size_t at = 0, length = 0;
};

// The members that the engine omits for older API versions.
struct VersionedMembers {
  MemberSpan annotations, manifestDescriptor, health;
};

// The form in which a list is requested.
struct ListForm {
  // Each entry is followed by its creation time in nanoseconds, by which other nodes order it.
  bool withTimes = false;
  bool withAnnotations = true, withManifestDescriptor = true, withHealth = true;
  bool operator==(const ListForm&) const = default;
};
// An empty `version` is the engine's own.
ListForm listForm(std::string_view version, bool withTimes);

struct ListedContainer;
// Appends the entry to `out`. `foundHealth` is empty unless the nodes check the container.
void appendEntry(std::string& out, const ListedContainer& entry, std::string_view status,
                 std::string_view foundHealth, const ListForm& form);

}  // namespace docker
