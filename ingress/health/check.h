#pragma once

// A container that nodes check: what its own node asks of them, and what they answer. Both are
// records: check/<container's id> and observed/<container's id>. JSON; pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/record_kind.h"
#include "cluster/types.h"
#include "labels/rule.h"

namespace health {

struct Check {
  // When the container was started, in nanoseconds since 1970. What was seen before does not count.
  uint64_t run = 0;
  labels::Labels asked;  // those of its labels that are about health
  std::string address;   // where its own node reaches it; empty: nowhere
  uint16_t meshPort =
      0;  // of its host's address in the mesh, where other nodes reach it; 0: nowhere
  uint16_t publishedPort = 0;  // of its node's own address, in a cluster without a mesh; 0: none
  std::vector<cluster::NodeId> observers;

  bool operator==(const Check&) const = default;
};

std::string encode(const Check& check);
// Nothing for what makes no sense.
std::optional<Check> decodeCheck(std::string_view json);
inline constexpr catalog::RecordKind<Check> checkKind{"check/",
                                                      catalog::decodeNamed<Check, decodeCheck>};

// What an observer has found.
struct Finding {
  uint64_t at = 0;    // nanoseconds since 1970, by the observer's clock
  uint64_t took = 0;  // nanoseconds
  bool passed = false;
  std::string said;  // by the server, or why there was no answer

  bool operator==(const Finding&) const = default;
};

struct Observation {
  uint64_t run = 0;  // of the check
  bool isWell = false;
  uint64_t inARow = 0;            // probes that failed one after the other, when this was written
  std::vector<Finding> findings;  // those that led to it, the last one last

  bool operator==(const Observation&) const = default;
};

// Of an observation so many findings are told.
inline constexpr size_t maxFindings = 5;

std::string encode(const Observation& observation);
std::optional<Observation> decodeObservation(std::string_view json);
inline constexpr catalog::RecordKind<Observation> observationKind{
    "observed/", catalog::decodeNamed<Observation, decodeObservation>};

}  // namespace health
