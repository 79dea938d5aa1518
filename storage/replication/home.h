#pragma once

// What the home can tell about a volume's directory: whether it is still the one that it has
// replicated. storage/model/loss.h draws the conclusion.
//
// The store has the file `home`, with the identities of the volume's directory and of its own. If
// the store's differs from the one in the file, both were copied together.

#include <cstdint>
#include <optional>
#include <string>

#include "storage/replication/channel.h"

namespace replication {

// The sender keeps the sequence number of its last commit in this file of its directory.
inline constexpr const char* sequenceFileName = "sequence";

// Returns nothing if the path does not exist.
std::optional<uint64_t> identityOf(const std::string& path);
// Reports "described". The identity changes if the directory is removed and created again.
void describe(const Channel& channel, const std::string& path);
// A worker keeps the directory that it has mounted, even if that is renamed or removed on the host.
// After this call at its start, examineHome() reports that as "moved".
void rememberMount(const std::string& tree);
// Reports "examined".
void examineHome(const Channel& channel, const std::string& tree, const std::string& store);
void markHome(const std::string& tree, const std::string& store);
// Returns whether `tree` is the directory that markHome() has recorded.
bool isMarkedHome(const std::string& tree, const std::string& store);

}  // namespace replication
