#include "test/faults/random_numbers.h"

#include <openssl/rand.h>

#include <mutex>
#include <random>

namespace faults {
namespace {

std::mutex lock;
std::mt19937_64 numbers;

}  // namespace

void drawFrom(uint64_t seed) {
  numbers.seed(seed);
}

}  // namespace faults

// libstdc++'s source of entropy.
std::random_device::result_type std::random_device::_M_getval() {
  std::lock_guard held(faults::lock);
  return static_cast<result_type>(faults::numbers());
}

extern "C" int RAND_bytes(unsigned char* into, int size) {
  std::lock_guard held(faults::lock);
  for (int i = 0; i < size; i++) into[i] = static_cast<unsigned char>(faults::numbers());
  return 1;
}
