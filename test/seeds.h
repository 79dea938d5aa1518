#pragma once

#include <cstdlib>
#include <string>

namespace test {

// Returns how many seeds a slow property test tries: DROVER_TEST_SEEDS, which the gate sets to a
// small number, or else `usual`.
inline unsigned long seedCount(unsigned long usual) {
  const char* requested = std::getenv("DROVER_TEST_SEEDS");
  return requested ? std::stoul(requested) : usual;
}

}  // namespace test
