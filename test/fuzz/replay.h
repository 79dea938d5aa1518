#pragma once

// Replays the corpus of a fuzz target as a unit test. contrib/cmake/corpus_tests.cmake generates
// one test for each target.

#include <criterion/criterion.h>

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <vector>

namespace fuzz {

using Target = int(const uint8_t* data, size_t size);

// Passes each file of `corpus` to `target`, in the order of their names. A target aborts on a
// failure, so the last name in the log is that of the failing input.
inline void replay(const std::filesystem::path& corpus, Target& target) {
  const std::set<std::filesystem::path> inputs(std::filesystem::directory_iterator(corpus), {});
  cr_assert_not(inputs.empty(), "%s has no inputs", corpus.c_str());
  for (const std::filesystem::path& input : inputs) {
    std::fprintf(stderr, "replaying %s\n", input.c_str());
    // The buffer has the exact size, so that AddressSanitizer detects a read past its end.
    std::vector<uint8_t> bytes(std::filesystem::file_size(input));
    std::ifstream file(input, std::ios::binary);
    file.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes));
    cr_assert(file.good(), "cannot read %s", input.c_str());
    target(bytes.data(), bytes.size());
  }
}

}  // namespace fuzz
