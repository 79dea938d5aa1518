#pragma once

// What an administrator specifies for a pool, and its JSON. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "operations/providers/protocol.h"

namespace pools {

inline constexpr uint64_t maxPoolSize = 1000;
// The labels that a node receives from the join token of its instance.
inline constexpr const char* poolLabel = "io.drover.pool";
inline constexpr const char* instanceLabel = "io.drover.pool.instance";

// The options of contrib/install.sh.
struct Install {
  std::string package, sha256, version, advertise;
  std::vector<std::string> settings;
  bool noDocker = false, container = false;
  bool operator==(const Install&) const = default;
};

struct Spec {
  std::string name;
  providers::Account account;
  std::map<std::string, std::string> labels;
  uint64_t min = 0, max = 10;
  uint64_t cpu = 0;  // percent; 0 turns scaling by CPU use off
  std::string cooldown = "10m";
  uint64_t nodeNanoCpus = 0, nodeMemory = 0;  // 0 if unknown
  bool isPaused = false;
  Install install;
  bool operator==(const Spec&) const = default;

  int64_t cooldownSeconds() const;
};

// Replaces the fields that are given, and checks the result. Throws base::ApiError with status 400.
void changeSpec(const api::PoolSpec& given, Spec& spec);
// Writes the stored format into an open object. It has the members of api::PoolSpec.
void writeSpec(base::JsonWriter& json, const Spec& spec);

std::vector<std::string> installerArguments(const Install& install);

}  // namespace pools
