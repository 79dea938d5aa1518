// Stored pools with their specs, and the listings of providers.

#include <cstdlib>

#include "operations/pools/listing.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  pools::decodeSecrets(text);
  const std::optional<pools::Pool> pool = pools::decodePool("id", text);
  if (!pool) return 0;
  if (pools::decodePool("id", encodePool(*pool)) != pool) std::abort();
  readListing(*pool, base::parseJson(text));
  return 0;
}
