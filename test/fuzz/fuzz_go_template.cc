// A Go template of a catalog: the output is bounded, and never contains the text of an answer.

#include <string>
#include <string_view>

#include "base/api_error.h"
#include "test/fuzz/feed.h"
#include "workloads/apps/templates/go_template.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  try {
    const std::string output =
        templates::renderGoTemplate(text, "file", {{"A", "\a: b"}, {"N", "3"}}, "shop");
    fuzz::require(output.size() <= docker::maxProjectBytes);
    fuzz::require(!output.contains('\a') || text.contains('\a'));
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
  }
  return 0;
}
