// Whatever a provider prints gives a description or none, and an error of one line without secrets.

#include <string>

#include "base/utf8.h"
#include "labels/text.h"
#include "operations/providers/protocol.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto description = providers::decodeDescription("p", base::parseJson(text))) {
    const std::string shown = base::encodeJson(providers::shownProvider(*description));
    fuzz::require(providers::decodeDescription("p", base::parseJson(shown)).has_value());
  }
  const std::string error = providers::errorOf({1, "", text}, {"TOKEN=hunter2hunter2\n", text});
  fuzz::require(!error.empty() && error.size() <= 500 && base::isText(error));
  fuzz::require(!error.contains('\n'));
  fuzz::require(!error.contains("hunter2hunter2"));
  return 0;
}
