// What containers ask of the metadata service: any path leads somewhere in any tree, or nowhere.

#include <string>
#include <string_view>

#include "dns/metadata/metadata_answer.h"
#include "test/fuzz/feed.h"

// The first line is a path, the second the header Accept, and the rest the tree, JSON.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  auto line = [&rest] {
    std::string_view first = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(first.size() + 1, rest.size()));
    return first;
  };
  std::string_view text = line();
  metadata::Form form = metadata::formOf(line());
  std::optional<std::vector<std::string>> path = metadata::pathIn(text);
  if (!path) return 0;
  for (const std::string& part : *path) fuzz::require(!part.empty());
  metadata::valueAt(rest, *path, form);
  return 0;
}
