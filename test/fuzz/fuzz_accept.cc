// The Accept header of GET /events: the result is the default or a type that the header names.

#include <string>
#include <string_view>

#include "base/text.h"
#include "proxy/merge/event_format.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string_view type = proxy::eventMediaType(bytes, "");
  fuzz::require(base::lowered(bytes).contains(type));
  fuzz::require(proxy::encodeEvents(std::string(bytes), type).size() >= size);
  return 0;
}
