// The response to a build: the results do not depend on how the bytes are split.

#include <string_view>

#include "proxy/http/build_results.h"
#include "test/fuzz/feed.h"

namespace {

template <class Scanner>
void compareSplits(Scanner whole, std::string_view bytes) {
  Scanner piecewise = whole;
  std::vector<proxy::BuiltImage> found;
  for (size_t at = 0; at < bytes.size(); at++) {
    for (proxy::BuiltImage& each : piecewise.scan(bytes.substr(at, 1)))
      found.push_back(std::move(each));
  }
  fuzz::require(whole.scan(bytes) == found);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  compareSplits(proxy::SolveScanner(), bytes);
  compareSplits(proxy::BuildProgressScanner("t=a"), bytes);
  compareSplits(proxy::LoadProgressScanner(), bytes);
  return 0;
}
