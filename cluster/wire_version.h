#pragma once

// Which nodes understand each other (docs/design/formats.md). A node tells with each message, and
// when it joins, which version of the wire format it writes and which one takes to read that.

#include <cstdint>
#include <string_view>

namespace cluster {

// The version of this release, and that of the previous one, which is the oldest that can share a
// cluster with it.
constexpr uint32_t wireVersion = 4;
constexpr uint32_t wireOldestPeer = 3;

// Nodes of version 3 store and mount the files of stacks only if every node has this record.
inline constexpr std::string_view stackFilesRecord = "stack-files";

// `announced` is 0 if it is unknown. Builds from before the previous release also announce version
// 3; such a node is up, and has published all of its records except stackFilesRecord.
constexpr uint32_t wireVersionOfPeer(uint32_t announced, bool lacksStackFiles) {
  if (announced == 3 && lacksStackFiles) return 2;
  return announced < wireOldestPeer ? wireOldestPeer : announced;
}

enum class WireFit {
  good,
  tooNew,  // it takes a newer droverd than this one to read what the other one writes
  tooOld,  // the other one cannot read what this droverd writes
};

constexpr WireFit wireFit(uint64_t version, uint64_t oldestReader) {
  if (oldestReader > wireVersion) return WireFit::tooNew;
  return version < wireOldestPeer ? WireFit::tooOld : WireFit::good;
}

}  // namespace cluster
